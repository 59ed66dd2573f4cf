--- Finds out from a script whether its keys are lists, and how many parts they have.
local field_names = require "tidemill.api.field_names"
local summary = require "tidemill.analysis.summary"

local M = {}

--- How many parts the lists have that a function gives as keys. That includes a nil at the end,
--- which the list itself does not show.
---@param f function of the script, or for the names of fields
---@return integer? count nil: a key may be a single value, or its length is not known
---@return boolean? is_exact otherwise a key may have more parts
function M.count(f)
   if field_names.only(f) then return nil end
   local names = field_names.of(f)
   if names[1] then return #names, true end
   return summary.of(f):list_length()
end

return M
