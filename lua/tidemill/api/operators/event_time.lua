--- event_time: gives records their time, from a field or by a function. Windows use that time.
local abi = require "tidemill.abi"
local dates = require "tidemill.api.dates"
local early_times = require "tidemill.api.early_times"
local format_kinds = require "tidemill.api.format_kinds"
local inputs = require "tidemill.api.inputs"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local step_names = require "tidemill.api.step_names"
local times = require "tidemill.api.times"
local no_value = require("tidemill.api.field_names").no_value
local null = require("tidemill.values.marks").null
local text_field = require("tidemill.values.views").text_field

local ffi, C = abi.ffi, abi.C
local type, error = type, error
local read_time, time_of_text = times.read, times.of_text

local TIME_MAX = 253370764799999 -- TIMESTAMP_MS_MAX
local DAYS_MAX = 2932896 -- from 1970 to the end of 9999

local OPTIONS = rooms.options("Stream", "event_time")

--- The unit that a source's format gives a field, if only filters come after the source.
---@param node table
---@param field string?
---@return string?
local function unit_in_format(node, field)
   while node.kind == "filter" do node = node.input end
   local units = node.source and format_kinds.can(node.options.format).time_units
   return units and units[field]
end

--- How the times of a stream are written. The times of a rate_stream are milliseconds of the clock.
--- A virtual clock begins in 1970, so their unit could not be guessed from their size.
local function form_of(checked, before, field)
   local first = before
   while first.input do first = first.input end
   checked.unit = checked.unit or first.time_unit or unit_in_format(before, field)
   return times.form("event_time", checked)
end

local function check_waiting(checked, job)
   local usual = checked.idle == options.FOREVER and options.FOREVER or job.options.max_outage
   checked.max_outage = checked.max_outage or usual
   if checked.idle == options.FOREVER and checked.max_outage ~= options.FOREVER then
      options.fail('event_time: idle = "forever" also waits for a source that is down; '
         .. "leave max_outage out, or give idle a duration")
   end
end

--- Refuse a second event_time after a stage, and say which time the rows have.
---@param before table
local function refuse_new_time(before)
   local node = before
   while node.input and not node.window do node = node.input end
   local time = node.windowed and before.event
      and ("the end of their window from %s at %s"):format(step_names.of(node), node.line)
      or "based on the earlier event_time"
   options.fail("event_time: these rows already have a time, %s, and it cannot be changed. Remove "
      .. "this call. To group by another time, put its period in the key, in place of a window: "
      .. ':key_by(%s -> { r.card, mill.format_time(r.start_ms, "%%Y-%%m-%%d") })'
      .. ":running():count()%s",
      time, before.keyed and "|_, r|" or "r", before.changes and ""
         or '. Unless another aggregate follows, running { ttl = "2d" } can delete old days')
end

local function refuse_after(stage, before)
   if inputs.time_advice(stage) then options.fail("event_time: %s", inputs.time_advice(stage)) end
   if before.event or before.row_time then refuse_new_time(before) end
   if stage.asks_server then
      options.fail("event_time: must come before %s at %s; write :event_time(...):%s(...), and "
         .. "the records keep their time", step_names.of(stage), stage.line, step_names.of(stage))
   end
   options.fail("event_time: must come before the first shuffle, and %s at %s is one (a step "
      .. "that groups records); move it before that", step_names.of(stage), stage.line)
end

--- Check the arguments of event_time(), and return the fields of its node.
---@param field string|function the field's name, or a function that gives the time
local function method(stream, field, given)
   if type(field) ~= "function" and (type(field) ~= "string" or field == "") then
      options.fail("event_time: needs a field's name or a function, not %s", options.show(field))
   end
   local before = stream.node
   local stage = inputs.nearest_stage(before)
   if stage then
      refuse_after(stage, before)
   elseif before.event then
      options.fail("event_time: the stream already has a time, from %s; remove one of the two",
         before.event[1].line)
   end
   local is_name = type(field) == "string"
   local node = {
      fn = not is_name and field or nil, field = is_name and field or nil,
      options = options.check("event_time", OPTIONS, given),
   }
   check_waiting(node.options, before.job)
   node.form = form_of(node.options, before, node.field)
   node.event = { node }
   return node
end

local function no_known_time(text, form)
   local reason = ffi.string(C.mill_text_time_reason(text, #text, form))
   error(("the time %q is %s"):format(text:sub(1, 100),
      reason == "no time" and "not in a known format" or reason), 0)
end

--- The time that a value stands for.
local function to_time(v, form)
   local ms = read_time(v, form, true)
   if ms == nil then
      error(v == nil and "the record has no time"
         or ("the time is a %s, not a number or a string"):format(type(v)), 0)
   end
   if ms ~= ms and type(v) == "string" then no_known_time(v, form) end
   return ms
end

--- The time in a record's field.
local function time_field(record, name, form, of_pairs)
   local text, size = text_field(record, name)
   if text then
      local ms = time_of_text(text, size, form, true)
      if ms == ms then return ms end
      no_known_time(ffi.string(text, size), form)
   end
   local v = record[name]
   if type(v) ~= "number" and (v == nil or v == null) then no_value(record, name, of_pairs) end
   local ms = to_time(v, form)
   return ms
end

local function no_field(kind, name)
   error(("a %s has no field %q"):format(kind, name), 0)
end

local function bad_time(x)
   if x ~= x then error("the time is not a number", 0) end
   if x < 0 then error(("the time %.15g is before 1970"):format(x), 0) end
   error(("the time %.15g is beyond the year 9998"):format(x), 0)
end

local function far_ahead(time, limit)
   error(("the time %.0f is further ahead of the clock than max_ahead allows, by %.0f ms")
      :format(time, time - limit), 0)
end

--- Write the reading of the field. @return the expression that gives the time
local function read_field(w, node, form)
   w:constant("no_field", no_field)
   w:constant("time_field", time_field)
   local kind = w:fresh("x")
   w:add("local %s = type(%s)", kind, w.value)
   w:add("if %s ~= 'table' and %s ~= 'cdata' then no_field(%s, %q) end", kind, kind, kind,
      node.field)
   local of_pairs = node.input.keyed and ", true" or ""
   return ("time_field(%s, %q, %s%s)"):format(w.value, node.field, form, of_pairs)
end

local function write_limit(w, event, time)
   w:constant("far_ahead", far_ahead)
   w:add("if %s > %s.limit_ms then far_ahead(%s, %s.limit_ms) end", time, event, time, event)
end

--- Note the largest punctual time, and the largest that is well ahead of the clock.
local function write_largest(w, event, time)
   w:add("if %s > %s.seen_ms then", time, event)
   write_limit(w, event, time)
   w:add("if %s <= %s.punctual_ms then", time, event)
   w:add("%s.seen_ms, %s.seen_at = %s, %s", event, event, time, w.origin)
   w:add("else %s.ahead_count = %s.ahead_count + 1", event, event)
   w:add("if %s > %s.ahead_ms then", time, event)
   w:add("%s.ahead_ms, %s.ahead_at = %s, %s", event, event, time, w.origin)
   w:add("end end end")
end

--- With max_jump, note the time of each input record. If it became several records, note the
--- largest time.
local function write_each(w, event, time)
   write_limit(w, event, time)
   w:add("if %s > %s.punctual_ms then %s.ahead_count = %s.ahead_count + 1 end", time, event, event,
      event)
   local slot = ("%s.times[%s]"):format(event, w.origin)
   w:add("if %s > %s then %s = %s end", time, slot, slot, time)
end

--- A record with a wrong time must not move the watermark, so its time is noted after all checks.
local function write(w, node)
   w:enter(node)
   local x, time = w:fresh("x"), w:fresh("time")
   local form = "form" .. node.id
   w:constant(form, node.form)
   local given = node.field and read_field(w, node, form)
      or ("%s(%s)"):format(w:function_of(node), w:arguments(node.fn))
   w:constant("bad_time", bad_time)
   local event = w:upvalue("event" .. node.id, { kind = "event", node = node })
   w:add("local %s = %s", x, given)
   local written = node.field and w.value or x .. "_written"
   if node.find_date and not node.field then -- a later step knows which numbers count days
      w:add("if type(%s) == 'number' and %s < %d then %s = %s(%s, %s) or %s end", x, x, DAYS_MAX, x,
         w:constant("find_date" .. node.id, node.find_date), w.value, x, x)
   end
   if not node.field then
      w:constant("to_time", to_time)
      w:add("local %s = %s %s = to_time(%s, %s)", written, x, x, x, form)
   end
   w:add("if not (%s >= %.0f and %s <= %d) then", x, early_times.limit(node), x, TIME_MAX)
   w:add("if not (%s >= 0 and %s <= %d) then bad_time(%s) end", x, x, TIME_MAX, x)
   w:add("%s end", early_times.code(w, node, x, written))
   w:add("local %s = %s - %s %% 1", time, x, x)
   dates.write(w, node, time, written)
   if node.options.max_jump then write_each(w, event, time) else write_largest(w, event, time) end
   -- Make a new view of the record: LuaJIT would allocate a view that lives across a call of C.
   if node.field and w.new_view and w.value == "r" then w:add("r = %s", w.new_view) end
   w.time = time
end

return {
   gives = "same", keeps = true, gives_time = true, method = method, write = write,
   write_largest = write_largest,
}
