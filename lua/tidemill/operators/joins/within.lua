--- The option `within` of joins in time. It becomes the *lives* of the two sides: how much later
--- than a left value its partner may be, and the same of a right value. `{ "1m", "10m" }` gives ten
--- minutes, and minus one minute.
local options = require "tidemill.api.options"
local units = require "tidemill.api.units"

local M = {}

local DISTANCE = { within = { type = "duration", min = 0, forever = true } }

---@param text any
---@return number? ms
local function signed_duration(text)
   if type(text) ~= "string" then return nil end
   local sign, rest = text:match("^(%-?)(.*)$")
   local ms = units.duration(rest)
   return ms and (sign == "" and ms or 0 - ms)
end

---@param name string of the join
---@param given any
---@return number[]? lives nil: for ever
function M.check(name, given)
   if type(given) ~= "table" then
      local ms = options.finite(options.check(name, DISTANCE, { within = given }).within)
      return ms and { ms, ms }
   end
   local least, most = signed_duration(given[1]), signed_duration(given[2])
   local count = 0
   for _ in pairs(given) do count = count + 1 end
   if not (least and most and count == 2) then
      options.fail("%s: a list as within needs two durations, the least and the most by which the "
         .. 'right value is later: { "0s", "10m" }, or { "-10m", "0s" } if it is earlier', name)
   elseif least > most then
      options.fail("%s: within begins with the smaller duration; write { %q, %q }", name, given[2],
         given[1])
   end
   return { most, 0 - least }
end

--- By how much the life of a side is shorter than that of the other.
---@param lives number[]?
---@param side integer
---@return number? ms nil: it is not
function M.less(lives, side)
   local ms = lives and lives[3 - side] - lives[side] or 0
   return ms > 0 and ms or nil
end

---@param lives number[]?
---@return string? text nil if the sides do not differ
function M.show(lives)
   return lives and lives[1] ~= lives[2] and ("%d %d"):format(lives[1], lives[2]) or nil
end

return M
