--- A changing row has one version in a batch. In a backlog, an alert after it therefore misses a
--- problem that began and ended within the batch. This warns where the events would have shown it.
local caller = require "tidemill.api.caller"
local doubts = require "tidemill.api.doubts"
local inputs = require "tidemill.api.inputs"
local stages = require "tidemill.api.stages"
local step_names = require "tidemill.api.step_names"
local timing = require "tidemill.api.timing"
local units = require "tidemill.api.units"

local M = {}

local JUDGED_MS_MIN = 60000 -- versions that are closer may be in one batch of a job that keeps up
local ONLY_LAST = "alert: %s gives only a key's last value of each batch. To have each problem "
   .. "reported, also after downtime, give the alert the events, without running():last()"
local BACKLOG = "%s has got records that are %s apart in one batch, and the alert at %s sees only "
   .. "the rows at the end of a batch. It may miss a problem that began and ended in between, or "
   .. "fire for a deadline that was moved in between. To have it see each version, give it events: "
   .. 'those of over { rows = "all" } in place of running(), after windows without '
   .. "correct_for; or the union of both sides in place of a join"

--- Whether a node's rows are not just those of its inputs, mapped, stamped or joined.
---@param node table
---@return boolean
local function makes_rows(node)
   return node.window ~= nil or node.orders_by_time or not (node.changes or node.reads_changes)
end

--- Whether a node makes its rows of events, or of windows that the alert judges when they close.
---@param node table
---@return boolean
local function is_first(node)
   return node.windowed or node.orders_by_time or not (node.changes or node.reads_changes)
      or node.window ~= nil and not node.reads_changes
end

--- Whether a node is a running aggregate of events, or of the results of windows.
---@param node table
---@return any
local function is_total(node)
   return node.window and node.window.is_endless and node.kind ~= "running_last"
      and (not node.reads_changes or node.input.changes.closed_in)
end

--- The stages whose events reach an alert only as totals, or as joined rows. Tables count only for
--- an alert with a deadline. Any other asks about their present rows, and is right about those.
---@param before table the alert's input
---@param has_deadline boolean
---@return table[]
local function find_combined(before, has_deadline)
   local nodes, found, combines = inputs.up_to(before, is_first), {}, false
   for _, node in ipairs(nodes) do
      if node.reads_changes and (node.window or inputs.of(node)[2]) then combines = has_deadline end
   end
   for _, node in ipairs(nodes) do
      if is_total(node) or combines and node.orders_by_time then found[#found + 1] = node end
   end
   return found
end

--- Make the watch (api/stages.lua) that warns once, if the records that come to some stages
--- in one batch are far apart in time. Each worker compares its own, and the first of any worker.
---@param line string of the alert
---@param limit_ms number
---@return fun(w: table, node: table)
local function new_watch(line, limit_ms)
   local topic, batch_ms, first_ms, last_ms = "backlog before " .. line, nil, 0, 0
   local function see(time_ms, now_ms, label)
      if now_ms ~= batch_ms then
         first_ms = doubts.first(topic, time_ms, now_ms) or time_ms
         batch_ms, last_ms = now_ms, first_ms
      end
      first_ms, last_ms = math.min(first_ms, time_ms), math.max(last_ms, time_ms)
      if last_ms - first_ms < limit_ms then return end
      limit_ms = math.huge
      doubts.say(topic, BACKLOG:format(label, units.format_duration(last_ms - first_ms), line))
   end
   return function(w, node)
      if not w.time then return end -- only the other side of a join has times
      local is_new = node.reads_changes -- corrections are behind the watermark
         and ("%s >= %s.watermark_ms"):format(w.time, w:table_of(node))
      w:add("if %s then %s(%s, ctl.time_ms, %q) end", is_new or "true",
         w:constant(w:fresh("see"), see), w.time, step_names.label(node))
   end
end

--- Have the stages before an alert warn of a backlog, if it has no exact check for each key.
---@param before table the alert's input
---@param judged_ms number
---@param has_deadline boolean
local function watch_backlogs(before, judged_ms, has_deadline)
   local delay_ms = timing.max_delay_of(before.event or before.row_time)
   local watch = new_watch(caller.line(), judged_ms + delay_ms)
   for _, node in ipairs(find_combined(before, has_deadline)) do stages.add_watch(node, watch) end
end

--- Have the stages before an alert warn of versions that are far enough apart to have fired.
---@param before table the alert's input, which has event time
---@param checked table the alert's options
function M.watch(before, checked)
   if not checked.when then return end
   local hold = type(checked.hold) == "number" and not checked.since and checked.hold or 0
   local judged_ms = math.max(hold, JUDGED_MS_MIN)
   for _, node in ipairs((inputs.up_to(before, makes_rows))) do
      if node.kind == "latest" and node.orders_by_time then
         node.judged_ms = math.min(node.judged_ms or math.huge, judged_ms)
      elseif node.kind == "running_last" and not node.reads_changes then
         doubts.at_start({ job = node.job, line = caller.line() },
            ONLY_LAST:format(step_names.label(node)))
      end
   end
   watch_backlogs(before, judged_ms, (checked.hold or checked.since) ~= nil)
end

return M
