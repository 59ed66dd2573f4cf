--- A changing row has one version in a batch. In a backlog, an alert after it therefore misses a
--- problem that began and ended within the batch. This warns where the events would have shown it.
local caller = require "tidemill.api.caller"
local doubts = require "tidemill.api.doubts"
local inputs = require "tidemill.api.inputs"
local step_names = require "tidemill.api.step_names"

local M = {}

local JUDGED_MS_MIN = 60000 -- versions that are closer may be in one batch of a job that keeps up
local ONLY_LAST = "alert: %s gives only a key's last value of each batch. To have each problem "
   .. "reported, also after downtime, give the alert the events, without running():last()"

--- Whether a node's rows are not just those of its inputs, mapped, stamped or joined.
---@param node table
---@return boolean
local function makes_rows(node)
   return node.window ~= nil or node.orders_by_time or not (node.changes or node.reads_changes)
end

--- Have each latest() before an alert warn of versions that are far enough apart to have fired.
---@param before table the alert's input, which has event time
---@param checked table the alert's options
function M.watch(before, checked)
   if not checked.when then return end
   local hold = type(checked.hold) == "number" and not checked.since and checked.hold or 0
   for _, node in ipairs((inputs.up_to(before, makes_rows))) do
      if node.kind == "latest" and node.orders_by_time then
         node.judged_ms = math.min(node.judged_ms or math.huge, math.max(hold, JUDGED_MS_MIN))
      elseif node.kind == "running_last" and not node.reads_changes then
         doubts.at_start({ job = node.job, line = caller.line() },
            ONLY_LAST:format(step_names.label(node)))
      end
   end
end

return M
