--- late_records: the records that are late for the stages before a stream.
---
--- A stage judges a record by a bound that is fixed for the whole batch. So a second reader of the
--- stage's input can repeat that test, and gets exactly the records that the stage refuses. The
--- stage then only counts them (engine/pipeline/script/dead_letter.c).
---
---     input ─┬─ stage
---            └─ late_records ─ union with those of other stages
---
--- Its node has `late_for`, the stage's node, which lists such nodes in `late_readers`. A
--- stage may have `doubt_if_listed`, a warning for the first of its records that is listed.
local doubts = require "tidemill.api.doubts"
local inputs = require "tidemill.api.inputs"
local key_periods = require "tidemill.api.stages.key_periods"
local old_records = require "tidemill.operators.windows.old_records"
local options = require "tidemill.api.options"
local panes = require "tidemill.api.stages.panes"
local rooms = require "tidemill.api.rooms"
local stages = require "tidemill.api.stages"
local step_names = require "tidemill.api.step_names"
local units = require "tidemill.api.units"
local values = require "tidemill.values.values"

local OPTIONS = rooms.options("Stream", "late_records")
local SIDES = { "left", "right" }

--- Whether a stage has windows of event time. Those that only continue another step's results
--- close together with that step.
---@param node table
---@return boolean
local function has_own_windows(node)
   local window = node.window
   return window ~= nil and not (window.is_endless or window.is_by_batch or window.is_regrouped)
      and not node.stands_for and not node.inner
end

--- Whether the loop that feeds an input of a stage refuses late records. If only one of two inputs
--- does, the node has its number in `judged_input`.
---@param node table
---@param input integer from 1
---@return boolean?
local function judges(node, input)
   if node.reads_changes or (node.judged_input or input) ~= input then return false end
   local judges_time = stages.of(node).judges_time
   return has_own_windows(node) or node.refuses_late or judges_time and judges_time(node)
end

--- Whether the rows of a window may change after it has expired.
---@param node table
---@return boolean
local function expires_early(node)
   local changes = node.input.changes
   local for_ms = changes.has_events and math.huge or changes.for_ms
   return (node.window.correct_for or 0) < math.min(for_ms, units.WINDOW_MAX)
end

--- Why a stage may have late records that no loop can tell.
---@param node table
---@return string? reason, string? way to have none
local function find_obstacle(node)
   if node.orders_by_time and not node.changes.never_go then
      return "whether a record is late for it depends on the rows that it has deleted"
   elseif node.reads_changes and has_own_windows(node) and expires_early(node) then
      return "it reads rows that change, and a late change is not a record",
         'give it correct_for = "forever", so that no change is late'
   end
   for input, before in ipairs(inputs.of(node)) do
      if before.changes and judges(node, input) then
         return "it reads rows that change, which are not records"
      end
   end
end

---@param node table a stage
local function check_covered(node)
   local reason, way = find_obstacle(node)
   if not reason then return end
   options.fail("late_records: cannot give the late records of %s, because %s. Call late_records "
      .. "on the stream before that step, or leave it out with late_records { from = its stream }"
      .. "%s", step_names.label(node), reason, way and "; or " .. way or "")
end

--- The stages before a stream, without those before the streams of the option `from`.
---@param stream table
---@param from table? a stream, or a list of streams
---@return table[] nodes
local function find_stages(stream, from)
   local is_start, found = {}, {}
   for _, start in ipairs(from and (getmetatable(from) and { from } or from) or {}) do
      is_start[inputs.node_of("late_records", stream, start)] = true
   end
   for _, node in ipairs((inputs.up_to(stream.node, function(one) return is_start[one] end))) do
      if node.stage and not is_start[node] then found[#found + 1] = node end
   end
   return found
end

--- Add the operator after an input of a stage.
---@param stream table any of the job
---@param stage table
---@param input integer from 1
---@return table stream
local function add_reader(stream, stage, input)
   local before = { node = inputs.of(stage)[input], job = stream.job }
   local late = stages.add_node(setmetatable(before, getmetatable(stream)), {
      kind = "late_records", keyed = false, late_for = stage, side = stage.inputs and SIDES[input],
   })
   late.node.event = nil -- they would be late again
   stage.late_readers = stage.late_readers or {}
   table.insert(stage.late_readers, late.node)
   old_records.watch_earlier(late.node)
   return late
end

---@param stream table
---@param given table?
---@return nil, table stream
local function method(stream, given)
   inputs.check_open("late_records", stream.node)
   local found, from = {}, options.check("late_records", OPTIONS, given).from
   for _, stage in ipairs(find_stages(stream, from)) do
      check_covered(stage)
      for input in ipairs(inputs.of(stage)) do
         if judges(stage, input) then found[#found + 1] = add_reader(stream, stage, input) end
      end
   end
   if not found[1] then
      options.fail("late_records: no record can be late for a step before it. Call it after a "
         .. 'step that waits for the watermark, as in :tumbling("1m"):count():late_records(). To '
         .. "reject records by their age on arrival, filter them by mill.now() - mill.time(e.time)")
   elseif not found[2] then
      return nil, found[1]
   end
   local all = found[1]:union(unpack(found, 2))
   all.node.title = "late_records"
   for _, one in ipairs(found) do one.node.is_optional = true end
   return nil, all
end

local function make_doubt(_, node)
   local doubt = { is_said = false }
   function doubt.say()
      doubt.is_said = true
      doubts.say("listed for " .. node.late_for.line, node.late_for.doubt_if_listed)
   end
   return { doubt = doubt }
end

--- Write what the stage compares with its bound.
---@param w table
---@param stage table
---@return string expression
local function write_time(w, stage)
   if stage.window and not stage.merges_windows then
      if type(stage.window.place) == "function" then return key_periods.try(w, stage) end
      panes.find_pane(w, stage, "late" .. stage.id)
      return "p"
   end
   local ms = stage.is_by_time and stage.takes_late
   return ms and ("%s + %d"):format(w.time, ms) or w.time
end

---@param w table
---@param node table
local function write(w, node)
   local stage, value, record = node.late_for, w:fresh("v"), w:fresh("r")
   w:enter(node)
   w:add("do")
   local is_taken = ("%s >= %s.needed_ms"):format(write_time(w, stage), w:table_of(stage))
   old_records.write(w, node, is_taken)
   w:skip_if(node, is_taken)
   w:add("end")
   if stage.doubt_if_listed then
      local doubt = w:made("doubt" .. node.id, node, make_doubt, "doubt")
      w:add("if not %s.is_said then %s.say() end", doubt, doubt)
   end
   w:add("local %s = %s%s", value, w.value, node.input.wraps and "[2]" or "")
   w:add('if type(%s) == "nil" then %s = %s end', value, value, w:constant("null", values.null))
   w:add("local %s = {operator = %q, side = %s, key = %s, value = %s, time_ms = %s}", record,
      stage.name or step_names.of(stage), node.side and ("%q"):format(node.side) or "nil",
      w.keyed and w.key or "nil", value, w.time)
   w:set_record(record)
   w.word = nil
end

---@param t table compile/lineage.lua
---@param node table
---@param row table
---@return table parts
local function lineage(t, node, row)
   local terms, stage = t.terms, node.late_for
   t:rule("late_records", stage.window and stage.window.kind or step_names.of(stage))
   return { key = terms.NIL, window = terms.NIL, time = terms.NIL, value = terms.table {
      operator = terms.symbol("operator"), side = node.side and terms.constant(node.side),
      key = row.key, value = node.input.wraps and terms.field(row.value, 2) or row.value,
      time_ms = row.time,
   } }
end

return { gives = "records", method = method, write = write, lineage = lineage }
