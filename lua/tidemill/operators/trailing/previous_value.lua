--- mill.previous. Only trailing windows have a record before another, so it becomes an aggregate
--- only there, and the summarize of other operators refuses it.
local aggregates = require "tidemill.api.aggregates"
local options = require "tidemill.api.options"

local M = {}

local Previous = {}

function Previous.__tostring()
   return "mill.previous, which needs over(); for the result of the previous window, write "
      .. ":with_previous() after the aggregate"
end

---@param f any
---@param more any
---@return table
local function previous(f, more)
   if more ~= nil then
      options.fail("mill.previous: takes one field, or one function; for an earlier record, use "
         .. "mill.first after over { rows = n }")
   end
   return setmetatable({ aggregate = aggregates.make("previous", f) }, Previous)
end

---@param mill table
function M.add(mill) mill.previous = previous end

--- Returns the argument of summarize, with an aggregate in place of each mill.previous.
---@param given any
---@return any
function M.admit(given)
   if type(given) ~= "table" then return given end
   local admitted = {}
   for name, one in pairs(given) do
      admitted[name] = getmetatable(one) == Previous and one.aggregate or one
   end
   return admitted
end

return M
