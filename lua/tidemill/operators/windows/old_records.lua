--- Warns if a step takes a record that is much older than max_delay, in a script that lists its
--- late records. Its author may have taken max_delay for a limit on a record's age.
---
--- A job knows only when it has read a record, and not when that has arrived. So it warns
--- only after a batch with a recent record: before that, it may be reading a backlog.
---
--- The time that a record waits in an earlier stage is not its age. One that is behind the
--- watermark never waits, so it is checked where it may be listed. Any other is late for no stage,
--- so it is checked before it waits.
local collections = require "tidemill.values.collections"
local doubts = require "tidemill.api.doubts"
local inputs = require "tidemill.api.inputs"
local stages = require "tidemill.api.stages"
local step_names = require "tidemill.api.step_names"
local timing = require "tidemill.api.timing"
local units = require "tidemill.api.units"

local M = {}

local GRACE_MS = 60000 -- for transport, and for clocks that differ
local TEXT = "%s: late_records: %s has taken a record that was %s old when the job read it, so it "
   .. "is not listed. max_delay is no limit on that age: a record counts until newer ones have "
   .. "closed its window. To reject records by their age, also those of a backlog, filter by "
   .. "mill.now() - mill.time(e.time) before that step. If they should count, "
   .. "add -- lint: ignore T114"

--- Whether a node may give a record in a later batch than it got it.
---@param node table
---@return any
local function delays(node)
   return node.stage and (node.window or node.is_by_time or node.state_argument or node.inputs
      or node.changes)
end

--- Whether a node asks for old records, or gives old rows again when others change.
---@param node table
---@return boolean?
local function gives_old(node)
   return node.window and (node.window.correct_for or 0) > 0
      or node.reads_changes and not (node.is_report or node.events_side)
end

--- The stages that may have delayed a node's records, itself included.
---@param node table?
---@return table[] stages
local function find_delays(node)
   local found = {}
   for _, one in ipairs((collections.reached({ node }, inputs.timed_of))) do
      if delays(one) then found[#found + 1] = one end
   end
   return found
end

--- The age at which the records of a reader's input are doubted.
---@param reader table a node of late_records
---@return number? ms nil: the script asks for old records, or their age says nothing
function M.limit_of(reader)
   local stage, delay_ms = reader.late_for, timing.max_delay_of(reader.input.event)
   if delay_ms == 0 or gives_old(stage) then return nil end
   if (stage.takes_late or 0) > 0 then return nil end -- a later step may list what it takes
   for _, node in ipairs(find_delays(reader)) do
      if gives_old(node) then return nil end
   end
   return delay_ms + reader.job.options.batch + GRACE_MS
end

---@param linker table
---@param reader table
---@return table made
local function make_watch(linker, reader)
   local topic, watch = "old record at " .. reader.line, { has_recent = false, asked_ms = -1 }
   local is_meant = doubts.is_ignored(linker.plan, reader.line)
   function watch.note_recent(batch_ms)
      watch.has_recent = true
      doubts.first(topic, batch_ms)
   end
   function watch.note_old(batch_ms, age_ms, label)
      watch.asked_ms = batch_ms
      if is_meant or (doubts.first(topic) or batch_ms) == batch_ms then return end
      doubts.say(topic,
         TEXT:format(reader.line, label, units.format_duration(age_ms - age_ms % 1000)))
   end
   return { watch = watch }
end

---@param w table
---@param reader table
---@param stage table that gets the record
---@param is_taken string the condition that the record counts, and has not waited in the job
local function write_check(w, reader, stage, is_taken)
   local limit_ms = M.limit_of(reader)
   if not limit_ms then return end
   local watch = w:made("old" .. reader.id, reader, make_watch, "watch")
   w:add("do local age = ctl.time_ms - ctl.lead_ms - %s", w.time)
   w:add("if age <= %.0f then", limit_ms)
   w:add("if not %s.has_recent then %s.note_recent(ctl.time_ms) end", watch, watch)
   w:add("elseif ctl.time_ms ~= %s.asked_ms and %s then", watch, is_taken)
   w:add("%s.note_old(ctl.time_ms, age, %q) end end", watch, step_names.label(stage))
end

--- Check records before they first wait, if they are not behind the watermark. A join in event time
--- has readers of its own, which know which input can be late.
---@param reader table a node of late_records
function M.watch_earlier(reader)
   local function write(w, stage, input)
      if stage.inputs and input ~= stage.events_side then return end
      if not w.time or find_delays(w.giver)[1] then return end
      write_check(w, reader, stage, ("%s >= %s.watermark_ms"):format(w.time, w:table_of(stage)))
   end
   for _, stage in ipairs(find_delays(reader)) do stages.add_watch(stage, write) end
end

--- Write the check at the reader's own stage.
---@param w table
---@param reader table a node of late_records
---@param is_taken string the condition that its stage takes the record
function M.write(w, reader, is_taken)
   local stage = reader.late_for
   if find_delays(w.giver)[1] then
      is_taken = ("%s and %s < %s.watermark_ms"):format(is_taken, w.time, w:table_of(stage))
   end
   write_check(w, reader, stage, is_taken)
end

return M
