--- alert: rows for keys that fire, are silent, or are resolved. C keeps the status of each key
--- (engine/operators/alerts). One loop calls the script's functions (verdicts.lua); the other loop
--- begins with the rows that C makes.
local abi = require "tidemill.abi"
local editions = require "tidemill.api.editions"
local empty_windows = require "tidemill.operators.alerts.empty_windows"
local field_names = require "tidemill.api.field_names"
local following = require "tidemill.operators.alerts.following"
local groups = require "tidemill.api.stages.groups"
local hidden_versions = require "tidemill.operators.alerts.hidden_versions"
local inference = require "tidemill.operators.changes.inference"
local inputs = require "tidemill.api.inputs"
local listed = require "tidemill.operators.alerts.listed"
local options = require "tidemill.api.options"
local panes = require "tidemill.api.stages.panes"
local rooms = require "tidemill.api.rooms"
local shown_rows = require "tidemill.operators.changes.shown"
local step_names = require "tidemill.api.step_names"
local tables = require "tidemill.api.tables"
local time_order = require "tidemill.operators.state.time_order"
local timing = require "tidemill.api.timing"
local units = require "tidemill.api.units"
local values = require "tidemill.values.values"
local verdicts = require "tidemill.operators.alerts.verdicts"

local C = abi.C
local band, rshift, error = bit.band, bit.rshift, error

local OPTIONS = rooms.options("Stream", "alert")

--- The enums of alert_key.h.
local STATUSES = { "resolved", nil, "firing", "silent" }
local REASONS = { "cleared", "back", "forgotten", "changed", nil, "withdrawn", "unlisted" }
local REPEATED = 5

---@param checked table the options
local function check_forget_after(checked)
   local silent_ms = type(checked.silent_after) == "number" and checked.silent_after or 0
   if checked.forget_after and checked.forget_after <= silent_ms then
      options.fail("alert: forget_after must be longer than silent_after, or a key is forgotten "
         .. "before it is silent")
   end
end

--- Check the options that may be functions, and make ms of those that are durations.
---@param checked table the options
local function check_functions(checked)
   for _, name in ipairs { "when", "clear" } do
      if checked[name] ~= nil then
         checked[name] = field_names.check_condition("alert: " .. name, checked[name])
      end
   end
   checked.since = field_names.check_optional("alert: since", checked.since, { may_lack = true })
   for _, name in ipairs { "hold", "silent_after" } do
      local given = checked[name]
      if given ~= nil and type(given) ~= "function" then
         local ms, allowed = options.check_value({ type = "duration", min = OPTIONS[name].min },
            given)
         checked[name] = ms or options.fail("alert: %s = %s is not allowed; it must be %s, or a "
            .. "function of the value", name, options.show(given), allowed)
      end
   end
end

local function check_options(given)
   if type(given) == "function" then
      options.fail("alert: takes a table of options; write alert{when = f}")
   end
   local checked = options.check("alert", OPTIONS, given)
   check_functions(checked)
   for _, name in ipairs { "hold", "since", "clear", "clear_hold" } do
      if checked[name] and not checked.when then
         options.fail("alert: %s needs when, the function that says whether a value is bad", name)
      end
   end
   listed.check(checked)
   if not checked.when and not checked.silent_after then
      options.fail('alert: needs when, silent_after or both, as in alert{when = function(value) '
         .. 'return value > 90 end, silent_after = "10m"}')
   end
   check_forget_after(checked)
   return checked
end

--- For how long an outage is no silence. With event time, event_time() decides that.
---@param checked table the options
---@param before table the node before the alert
---@return number? ms
local function check_outage(checked, before)
   if checked.max_outage and before.event then
      options.fail("alert: with event time, give max_outage to event_time at %s",
         before.event[1].line)
   end
   local ms = checked.max_outage or before.job.options.max_outage
   return not before.event and (checked.silent_after or checked.forget_after) and ms or nil
end

--- A warning of the first edition about an alert that is right.
local function note(job, format, ...)
   table.insert(job.notes, editions.hint(options.where() .. "alert: " .. format:format(...)))
end

local function warn(job, format, ...)
   editions.warn(job, "alert_mistakes", options.where() .. "alert: " .. format:format(...))
end

--- The windows before an alert, if they give their results at equal distances.
---@param before table
---@return table? stage
local function regular_windows(before)
   local stages = time_order.stages_before(before, {})
   local window = #stages == 1 and before.event and stages[1].window
   return window and window.kind ~= "session" and not window.is_endless and stages[1] or nil
end

--- Warn if silence would be reported late, never, or between any two windows.
local function note_silence(before, silent_after)
   local shown = units.format_duration
   if type(silent_after) == "function" then silent_after = math.huge end
   for _, event in ipairs(before.event or {}) do
      local idle = event.is_told and 0 or event.options.idle
      if idle == options.FOREVER then
         note(before.job, 'event_time at %s has idle = "forever", so no key is reported while all '
            .. "input is silent; give idle a duration to report keys in that case too", event.line)
      elseif idle > silent_after then
         note(before.job, "if all input falls silent, keys are reported only after %s, since "
            .. "event_time at %s first waits for idle, which is %s; give it a shorter idle",
            shown(idle + event.options.max_delay + silent_after), event.line, shown(idle))
      end
   end
   local stage = regular_windows(before)
   if stage and stage.window.slide > silent_after then
      warn(before.job, "%s at %s gives a result every %s, so each key is silent between two "
         .. "results; raise silent_after", step_names.of(stage), stage.line,
         shown(stage.window.slide))
   end
end

--- Changing rows come with the time of their change, and tell when a key has none left. That is
--- not needed straight after running(), whose rows never go, unless they may have to be repeated.
local function follow_changes(stream, before, checked)
   if before.versions_from then
      inference.refuse(before.job, "alert_mistakes", "alert: %s gives a window again after each "
         .. 'batch, and each version is judged when the window has closed. Leave emit = "update" '
         .. "out, or in_time_order", before.versions_from)
   end
   if not before.changes then return stream end
   local is_direct = before.changes.is_plain and not before.event
   if is_direct and (before.changes.expire_in or not following.needs_rows(checked, before)) then
      return stream
   end
   local window = timing.window_of(before)
   return shown_rows.add(stream, "alert", "rows of alert", {
      tells_time = true, wants_repeats = true, event = before.event,
      has_open_windows = window and window.emit == "update" and not window.is_endless,
   })
end

--- A node as an alert sees it. In the first edition, the rows of running() have no time for it.
---@param node table
---@return table
local function with_time(node)
   if node.event or not node.row_time or not editions.follows("running_alerts") then return node end
   return setmetatable({ event = node.row_time }, { __index = node })
end

--- Check the times of the listed keys, and of changing rows.
---@param before table has event time
---@param checked table the options
local function check_times(before, checked)
   if checked.keys and not checked.keys_since and rawget(before.job, "cluster") then
      note(before.job, "in a new cluster, the silence of a key that has never sent counts from "
         .. "the first watermark, which depends on the batches; keys_since gives each key a time")
   end
   for _, event in ipairs(before.changes and not before.windowed and before.event or {}) do
      if event.time_warning then warn(before.job, "%s", event.time_warning) end
   end
end

--- Whether a part of a table's first rows would give wrong values: those of a snapshot; or, without
--- event time, what a join or an aggregate makes of any table.
---@param before table
---@return true?
local function awaits_snapshots(before)
   if not before.changes then return nil end
   if inputs.find(before, "has_snapshot")[1] then return true end
   for _, node in ipairs(not before.event and inputs.find(before, "reads_changes") or {}) do
      if not node.is_table and inputs.find(node, "is_table")[1] then return true end
   end
end

local function alert(stream, given)
   local before = with_time(stream.node)
   inputs.check_pairs("alert", before)
   local checked = check_options(given)
   if checked.silent_after then note_silence(before, checked.silent_after) end
   if before.event then
      empty_windows.follow(before, checked)
      check_times(before, checked)
      hidden_versions.watch(stream.node, checked)
   end
   checked.forget_after = options.finite(checked.forget_after)
   checked.max_outage = check_outage(checked, before)
   local windows = regular_windows(before)
   local node = { alert = checked, fn = checked.when, version = 1,
      other_fns = verdicts.functions_of(checked, 2),
      review = following.review, changes_before = before.changes,
      keys_table = tables.planned_of(given.keys),
      results_every = windows and windows.window.slide,
      judges_rows = true, goes_by_clock = not before.event,
      awaits_snapshots = awaits_snapshots(before),
      counts_from_window = checked.silent_after and before.event and before.changes
         and before.windowed and editions.follows("corrected_silence") or nil,
      slide = checked.slide, needs_output = true, gets_value_first = true }
   local rows = follow_changes(stream, before, checked)
   node.shown = rows ~= stream and rows.node or nil
   return time_order.add_order("alert", node, rows.node, before.event and "time"), rows
end

--- Makes the function that gives a record to the stage: with its time, and with its window if it
--- has one.
local function make_put(linker, node)
   local s, key_buffer, value = linker:shuffle_of(node), linker.key, linker.value
   local write_key, pack = values.key, values.pack
   local made = {}
   function made.put(k, v, origin, time, start_ms, end_ms, is_filled)
      write_key(key_buffer, k)
      C.mill_buffer_clear(value)
      C.mill_pack_array(value, start_ms and 4 or 1)
      if start_ms then
         C.mill_pack_number(value, start_ms)
         C.mill_pack_number(value, end_ms)
         C.mill_pack_boolean(value, is_filled)
      end
      pack(value, v)
      if C.mill_shuffle_timed(s, key_buffer, value, time, origin) ~= 0 then
         error("the record is larger than 16 MiB", 0)
      end
   end
   function made.withdraw(k, origin, time)
      write_key(key_buffer, k)
      C.mill_buffer_clear(value)
      C.mill_pack_array(value, 0)
      C.mill_shuffle_timed(s, key_buffer, value, time, origin)
   end
   return made
end

local function gather(w, node, stage)
   if w.is_deleted then
      w:add("if %s then %s(%s, %s, %s) %s end", w.is_deleted,
         w:made("withdraw" .. node.id, node, make_put, "withdraw"), w.key, w.origin,
         node.event and w.time or "0", w:next_element())
   elseif node.event then
      panes.refuse_late(w, node, ("%s < %s.needed_ms"):format(w.time, w:table(stage, "pointer")))
   end
   local window = w.window and (", %s, %s, %s"):format(w.window.first, w.window.last,
      w.may_fill and w:is_filled() or "false")
   w:add("%s(%s, %s, %s, %s%s)", w:made("watch" .. node.id, node, make_put, "put"), w.key, w.value,
      w.origin, node.event and w.time or "0", window or "")
end

local function make_row(key, code, since, time, value)
   local cause = rshift(code, 8)
   return {
      key = key, status = STATUSES[band(code, 15)], time = time, since = since, value = value,
      was = STATUSES[band(rshift(code, 4), 15)], reason = REASONS[cause],
      repeated = cause == REPEATED or nil,
   }
end

local function write_row(w, node)
   groups.read_value(w)
   w:unmark("v")
   w:add("v = %s(k, g.left, g.start_ms, g.end_ms, v)", w:constant("alert_row", make_row))
   if node.event then w:set_time("cells[g.first + 1].num") end
end

local RULES = { "hold", "clear_hold", "silent_after", "repeat_every", "forget_after", "keys_since" }

--- A status stays true under other conditions: the next value of its key is judged by them.
local function lineage(t, node, row)
   t:keeps_key(row)
   t:keeps_value(row.value)
   for _, f in ipairs(verdicts.functions_of(node.alert)) do t:rule(t.read(f, row)) end
   for _, name in ipairs(RULES) do
      if type(node.alert[name]) ~= "function" then t:rule(name, node.alert[name]) end
   end
   local origin = t.result("alert", row.key, row.origin)
   return t.with(row, { key = t.terms.NIL, origin = origin,
      value = t.terms.table({ key = row.key, value = row.value }, origin) })
end

return {
   methods = { alert = alert },
   lineage = lineage,

   describe = function(node, plan)
      local given = node.alert
      return {
         has_state = true,
         bound = not given.forget_after and node.input.changes and { follows = node }
            or { ms = given.forget_after, option = "forget_after" },
         settings = listed.add_settings(given, plan, verdicts.add_settings(node, {
            takes_values = true, is_by_time = node.is_by_time, repeat_ms = given.repeat_every,
            forget_ms = given.forget_after, clear_ms = given.clear_hold, slide_ms = node.slide,
            may_begin_late = true, max_outage_ms = given.max_outage,
            awaits_snapshots = node.awaits_snapshots, may_wake = node.may_wake,
            counts_from_window = node.counts_from_window,
            keeps_well = node.keeps_well, reads_tables = node.reads_tables,
            follows_tables = node.follows_tables, rule_caveat = node.rule_caveat,
            may_get_nothing = given.keys and node.event
               and empty_windows.may_give_nothing(node.input, {}) or nil,
         })),
      }
   end,

   gives_changes = true,
   gather = gather,
   judges_time = function(node) return node.event ~= nil end,

   head = function(node)
      return { needs_key = true, write = write_row, keep = verdicts.head(node) }
   end,
}
