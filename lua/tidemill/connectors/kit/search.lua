--- Tries each fault at each point, and keeps the shortest trial with the worst outcome. Pure.
local M = {}

M.TRIALS_MAX = 20000

--- The outcomes of a trial. A higher one is worse.
M.RANKS = {
   ["exactly once"] = 1, ["at least once"] = 2, ["loses rows"] = 3, ["has wrong rows"] = 4,
   ["gets stuck"] = 5,
}

---@class tidemill.KitOutcome
---@field verdict string a key of RANKS
---@field points { id: string, [integer]: string }[] the faults that were possible at each point
---@field fault_count integer?

--- Trials with fewer faults come first, and then those whose faults are earlier. The search ends
--- at the first one that leaves no guarantee.
---@param try fun(faults: table<string, string>): tidemill.KitOutcome
---@param depth integer the most faults in one trial
---@return tidemill.KitOutcome
function M.run(try, depth)
   local worst
   local plans, i = { { faults = {}, count = 0, last = 0 } }, 0
   while plans[i + 1] do
      i = i + 1
      local plan = plans[i]
      local outcome = try(plan.faults)
      outcome.fault_count = plan.count
      if not worst or M.RANKS[outcome.verdict] > M.RANKS[worst.verdict] then worst = outcome end
      if M.RANKS[worst.verdict] > M.RANKS["at least once"] then break end
      for point = plan.last + 1, plan.count < depth and #outcome.points or 0 do
         for _, fault in ipairs(outcome.points[point]) do
            plans[#plans + 1] = { count = plan.count + 1, last = point,
               faults = setmetatable({ [outcome.points[point].id] = fault },
                  { __index = plan.faults }) }
         end
      end
      if #plans > M.TRIALS_MAX then
         error(("this needs more than %d trials; use fewer rows or faults"):format(M.TRIALS_MAX), 0)
      end
   end
   return worst
end

return M
