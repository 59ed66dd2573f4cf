--- Warns if a step takes a record that is much older than max_delay, in a script that lists its
--- late records. Its author may have taken max_delay for a limit on a record's age.
---
--- A job knows only when it has read a record, and not when that has arrived. So it warns
--- only after a batch with a recent record: before that, it may be reading a backlog.
local doubts = require "tidemill.api.doubts"
local inputs = require "tidemill.api.inputs"
local step_names = require "tidemill.api.step_names"
local units = require "tidemill.api.units"

local M = {}

local GRACE_MS = 60000 -- for transport, and for clocks that differ
local TEXT = "%s: late_records: %s has taken a record that was %s old when the job read it, so it "
   .. "is not listed. max_delay is no limit on that age: a record counts until newer ones have "
   .. "closed its window. To reject records by their age, also those of a backlog, filter by "
   .. "mill.now() - mill.time(e.time). If they should count, add -- lint: ignore T114"

--- Whether a node may give a record in a later batch than it got it.
---@param node table
---@return any
local function delays(node)
   return node.stage and (node.window or node.is_by_time or node.state_argument or node.inputs
      or node.changes)
end

--- The age at which the records of a reader's input are doubted.
---@param reader table a node of late_records
---@return number? ms nil: the script asks for old records, or their age says nothing
function M.limit_of(reader)
   local stage, delay_ms = reader.late_for, 0
   if stage.window and (stage.window.correct_for or 0) > 0 then return nil end
   if (stage.takes_late or 0) > 0 then return nil end -- a later step may list what it takes
   for _, node in ipairs((inputs.up_to(reader.input))) do
      if delays(node) then return nil end
   end
   for _, event in ipairs(reader.input.event or {}) do
      delay_ms = math.max(delay_ms, event.options.max_delay)
   end
   if delay_ms == 0 then return nil end
   return delay_ms + reader.job.options.batch + GRACE_MS
end

--- The workers share the first batch that had a recent record, as this number.
---@param batch_ms number
---@return number
local function form_of(batch_ms) return batch_ms % 2 ^ 31 + 1 end

---@param linker table
---@param reader table
---@return table made
local function make_watch(linker, reader)
   local topic, watch = "old record at " .. reader.line, { has_recent = false, asked_ms = -1 }
   local is_meant = doubts.is_ignored(linker.plan, reader.line)
   function watch.note_recent(batch_ms)
      watch.has_recent = true
      doubts.differs(topic, form_of(batch_ms))
   end
   function watch.note_old(batch_ms, age_ms)
      watch.asked_ms = batch_ms
      if is_meant or not doubts.differs(topic, 0) then return end
      if not doubts.differs(topic, form_of(batch_ms)) then return end
      doubts.say(topic, TEXT:format(reader.line, step_names.label(reader.late_for),
         units.format_duration(age_ms - age_ms % 1000)))
   end
   return { watch = watch }
end

--- Write the check of a record's age.
---@param w table
---@param reader table a node of late_records
---@param is_taken string the condition that its stage takes the record
function M.write(w, reader, is_taken)
   local limit_ms = M.limit_of(reader)
   if not limit_ms then return end
   local watch = w:made("old" .. reader.id, reader, make_watch, "watch")
   w:add("local age = ctl.time_ms - ctl.lead_ms - %s", w.time)
   w:add("if age <= %.0f then", limit_ms)
   w:add("if not %s.has_recent then %s.note_recent(ctl.time_ms) end", watch, watch)
   w:add("elseif ctl.time_ms ~= %s.asked_ms and %s then", watch, is_taken)
   w:add("%s.note_old(ctl.time_ms, age) end", watch)
end

return M
