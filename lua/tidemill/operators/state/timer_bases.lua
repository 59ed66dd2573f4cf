--- Timers go by the clock, but mill.now() of the first edition may be ahead of it. So each call of
--- wake_at tells C what its time was computed from, and C takes the lead off.
local editions = require "tidemill.api.editions"

local M = {}

local OTHER, CLOCK = 0, 1 -- enum mill_wake_basis
local SCRIPT_LEVEL = 3 -- above the function that `finder` makes, and State:wake_at

--- Whether a node's timers go by the clock that its function sees.
---@param node table
---@return true?
function M.has_one_clock(node)
   return node.has_timers and editions.follows_in_data("one_clock", node.job.edition) or nil
end

---@param known integer?
---@param basis integer
---@return integer
local function agreed(known, basis) return (known or basis) == basis and basis or OTHER end

--- Make the function that State:wake_at asks for the basis of its time.
---@param known tidemill.Summary of the node's function
---@param node table
---@param control table|ffi.cdata* struct mill_control
---@return (fun(is_timer: boolean): integer)? find_basis nil if no time comes from the batch time
function M.finder(known, node, control)
   if not node.has_timers or node.event or M.has_one_clock(node) then return nil end
   local by_line, of_tail_calls, first, is_alike, has_clock = {}, nil, nil, true, false
   for _, call in ipairs(known:wake_times(3)) do
      if call.is_tail_call then
         of_tail_calls = agreed(of_tail_calls, call.basis)
      else
         by_line[call.line] = agreed(by_line[call.line], call.basis)
      end
      first = first or call.basis
      is_alike = is_alike and call.basis == first
      has_clock = has_clock or bit.band(call.basis, CLOCK) ~= 0
   end
   if not has_clock then return nil end
   if not known:effects().is_complete then is_alike, of_tail_calls = false, nil end
   if is_alike then return function() return first end end
   return function(is_timer)
      if control.lead_ms <= 0 and not is_timer then return OTHER end -- asking for the line is slow
      local caller = debug.getinfo(SCRIPT_LEVEL, "l")
      return by_line[caller and caller.currentline or 0] or of_tail_calls or OTHER
   end
end

return M
