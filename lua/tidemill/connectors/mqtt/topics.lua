--- Topic filters, and which topics they match.
local mqtt = require "tidemill.connectors.mqtt.connection"
local options = require "tidemill.api.options"

local M = {}

--- Check a filter.
---@param filter any
---@return string[] levels without the name of a shared subscription
function M.levels_of(filter)
   local function refuse(why) options.fail("mqtt: the topic %s %s", options.show(filter), why) end
   local fault = mqtt.find_fault(filter)
   if fault then refuse(fault) end
   local own = filter:match("^%$share/[^/+#]+/(.+)$")
   if not own and (filter .. "/"):find("^%$share/") then refuse('is not "$share/GROUP/TOPIC"') end
   local levels = {}
   for level in ((own or filter) .. "/"):gmatch("(.-)/") do
      if levels[#levels] == "#" or #level > 1 and level:find("[+#]") then
         refuse('has a misplaced wildcard: + is a whole level, and # the last, as in "site/+/t/#"')
      end
      levels[#levels + 1] = level
   end
   return levels
end

--- Whether some topic matches both filters.
---@param a string[]
---@param b string[]
---@return boolean
function M.overlap(a, b)
   if a[1]:find("^%$") ~= b[1]:find("^%$") then return false end -- no wildcard matches $SYS
   for i = 1, math.max(#a, #b) do
      if a[i] == "#" or b[i] == "#" then return true end
      if not a[i] or not b[i] or a[i] ~= b[i] and a[i] ~= "+" and b[i] ~= "+" then return false end
   end
   return true
end

return M
