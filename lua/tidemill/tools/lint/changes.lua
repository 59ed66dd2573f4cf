--- The lint rule for streams whose rows change.
local M = {}

--- T114: the planner has found an operator that does not see all current rows.
---@param script table of tools/lint.lua
---@param report function
function M.doubts(script, report)
   for _, doubt in ipairs(script.job.doubts) do
      report("T114", script.place_of(doubt), doubt.text)
   end
end

return M
