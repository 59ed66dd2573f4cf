--- Checks the arguments of a connector's calls.
local options = require "tidemill.api.options"
local units = require "tidemill.api.units"

local M = {}

local TIMEOUT_MS, WAIT_MS_MAX = 30000, 2 ^ 40

--- No message shows a value: it may be a secret.
---@param what string
---@param types table<string, string> by name: the types of Lua that it may have, with "or" between
---@param given any
function M.check(what, types, given)
   if type(given) ~= "table" then options.fail("%s: needs a table, not %s", what, type(given)) end
   for name, value in pairs(given) do
      if not types[name] then options.check(what, types, { [name] = true }) end
      if types[name] ~= "any" and not types[name]:find(type(value), 1, true) then
         options.fail("%s: %s must be a %s, not a %s", what, name, types[name], type(value))
      end
   end
end

---@param what string
---@param value any a duration, or a number of ms
---@return integer ms
function M.duration(what, value)
   local ms = type(value) == "string" and units.duration(value) or value
   if type(ms) ~= "number" or ms ~= ms then
      options.fail('%s: needs a duration such as "5s", or milliseconds, not %s', what,
         options.show(value))
   end
   return math.ceil(math.min(math.max(ms, 0), WAIT_MS_MAX))
end

---@param what string
---@param value any
---@return integer ms
function M.timeout(what, value) return math.max(M.duration(what, value or TIMEOUT_MS), 1) end

return M
