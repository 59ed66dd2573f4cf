--- Makes records of the lines of a stream, which the source reads as JSON.
---
---     source ─► read_stream ─► [latest, for changing rows]
local abi = require "tidemill.abi"
local dates = require "tidemill.api.dates"
local event_time = require "tidemill.api.operators.event_time"
local holds_of = require "tidemill.formats.stream.holds"
local options = require "tidemill.api.options"
local places = require "tidemill.formats.stream.places"
local stages = require "tidemill.api.stages"
local step_names = require "tidemill.api.step_names"
local stream_keys = require "tidemill.formats.stream.keys"
local stream_rows = require "tidemill.formats.stream.rows"
local stream_values = require "tidemill.formats.stream.values"
local views = require "tidemill.values.views"
local writer = require "tidemill.formats.stream.writer"

local ffi, C = abi.ffi, abi.C
local type, error = type, error
local RECORD, LIST, EMPTY = abi.RECORD, abi.LIST, abi.EMPTY
local text_field, VERSION = views.text_field, writer.VERSION
local cell_of = views.record_cell ---@type fun(line: any, name: string): any

ffi.cdef 'int stream_memcmp(const char *, const char *, size_t) asm("memcmp");'

local M = {}

local TIME_MAX = 253370764799999 -- TIMESTAMP_MS_MAX

---@param ms any
---@param name string
---@return number
local function check_time(ms, name)
   if type(ms) ~= "number" or not (ms >= -TIME_MAX and ms <= TIME_MAX) then
      error(("the line has no time in %s"):format(name), 0)
   end
   return ms
end

--- A line of another kind is not one bad record: all that follow it are like it.
---@param line any a view
---@param node table
---@param stop fun(why: string)
local function refuse(line, node, stop)
   local version, holds = line.stream, line.holds
   if type(version) ~= "number" or type(holds) ~= "string" then
      error('this is no line of a stream; give the job that writes it format = "stream"', 0)
   elseif version ~= VERSION then
      stop(("the stream has version %.15g, which needs a newer tidemill"):format(version))
   end
   stop(("the stream holds %q, and not %q. Write holds = %q. If the writer's script has changed "
      .. "that, give both jobs a new folder or topic"):format(holds, node.holds_text, holds))
end

---@param line any a view
---@return any
local function read_key(line)
   local c = cell_of(line, "key")
   if c.kind ~= RECORD and c.kind ~= LIST then return line.key end
   local k = stream_values.read(c.ptr, c.len)
   return k
end

---@param note any a view
---@param event any its struct mill_event
---@param index integer of the note in its chunk
local function take_times(note, event, index)
   local earned = check_time(note.watermark, "watermark")
   local reach = check_time(note.clock or -1, "clock")
   local quiet_at = check_time(note.quiet_at or -1, "quiet_at")
   local largest = check_time(note.largest or -1, "largest")
   event.has_note, event.note_earned_ms = 1, earned
   event.note_reach_ms, event.note_quiet_at_ms = reach, quiet_at
   if largest > event.seen_ms and largest <= event.punctual_ms then
      event.seen_ms, event.seen_at = largest, index
   end
end

---@param linker table
---@param node table
---@return table made
local function make(linker, node)
   local text, stop, new_record = node.holds_text, linker.host.stop, views.reader()
   ---@type any
   local event = node.event
      and ffi.cast("struct mill_event *", linker.host.events[linker.plan.event_of[node]])
   local made = { place = places.are_in(node.stream_holds) and places.taker(linker.control) }
   local mark = stream_rows.marker(linker, node)

   --- @return boolean whether the line is a note, and no row
   function made.check(line)
      local held, size = text_field(line, "holds")
      local is_expected = size == #text and C.stream_memcmp(held, text, size) == 0
      if not is_expected or line.stream ~= VERSION then refuse(line, node, stop) end
      local has_time = event and cell_of(line, "watermark").kind ~= EMPTY
      if not has_time and cell_of(line, "loading").kind == EMPTY then return false end
      mark(line.loading == true)
      if has_time then take_times(line, event, linker.control.i) end
      return true
   end

   function made.value(line)
      local c = cell_of(line, "value")
      if c.kind ~= RECORD and c.kind ~= LIST then return line.value end
      local value
      if c.kind == LIST or line.tagged then
         value = stream_values.read(c.ptr, c.len)
      elseif cell_of(line, "decimals").kind == LIST then
         value = stream_values.read_record(c, cell_of(line, "decimals"))
      else
         value = new_record(c.ptr, c.len)
      end
      return value
   end
   return made
end

---@param w table
---@param node table
---@param line string code
local function write_time(w, node, line)
   w:constant("check_time", check_time)
   if node.windowed then
      local first, last = w:fresh("ws"), w:fresh("we")
      w:add("local %s, %s = check_time(%s.start_ms, 'start_ms'), check_time(%s.end_ms, 'end_ms')",
         first, last, line, line)
      w.window = { first = first, last = last }
   end
   if not node.event then return end
   w.time = w:fresh("time")
   w:add("local %s = %s", w.time, node.windowed and w.window.last .. " - 1"
      or ("check_time(%s.time or %s.withdrawn and 0, 'time')"):format(line, line))
   dates.write_watch(w, node, w.time)
   local event = w:upvalue("event" .. node.id, { kind = "event", node = node })
   event_time.write_largest(w, event, w.time)
end

---@param w table
---@param node table
local function write(w, node)
   w:enter(node)
   local function made(field) return w:made(field .. node.id, node, make, field) end
   local holds, line, k, v = node.stream_holds, w:fresh("line"), w:fresh("k"), w:fresh("v")
   w:add("local %s, %s, %s = %s", line, k, v, w.value)
   w:skip_if(node, ("%s(%s)"):format(made "check", line))
   if holds.keyed then w:add("%s = %s(%s)", k, w:constant("read_key", read_key), line) end
   w:add("%s = %s(%s)", v, made "value", line)
   if places.are_in(holds) then w:add("%s(%s, %s)", made "place", line, w.origin) end
   if node.keyed then w:set_pair(k, v) else w:set_record(v) end
   w.new_view, w.own_view = nil, nil
   write_time(w, node, line)
   if holds.for_ms then stream_rows.write_pair(w, holds, line) end
end

---@param t table compile/lineage.lua
---@param node table
---@param row table
---@return table parts
local function lineage(t, node, row)
   local terms, line = t.terms, row.value
   return {
      key = node.keyed and terms.field(line, "key") or terms.NIL,
      value = terms.field(line, "value"),
      window = node.windowed and terms.field(line, "window") or terms.NIL,
      time = node.event and terms.field(line, "time") or terms.NIL,
   }
end

M.operator = { gives = "records", gives_time = true, write = write, lineage = lineage }

---@param row integer of the source's chunk
---@return boolean
local function is_filled(row) return views.column_of("filled")[row].kind ~= EMPTY end

---@param w table
---@return string code
local function write_filled(w)
   return ("%s(%s)"):format(w:constant("is_filled", is_filled), w.origin)
end

local FOREVER = options.FOREVER

--- The format's function `follow`.
---@param source table the stream of a source
---@param given table its options
---@return table stream
function M.follow(source, given)
   local holds = assert(holds_of.read(given.holds))
   local node = {
      kind = "read_stream", stream_holds = holds, holds_text = given.holds, computes = given.holds,
      keyed = holds.keyed or holds.has_ids, windowed = holds.windowed, window = holds.window,
      may_be_filled = holds.may_be_filled, decodes = source.node,
      key_watcher = holds.has_columns and stream_keys.make,
      has_unique_keys = holds.for_ms and not holds.has_ids,
      title = step_names.of(source.node) .. ' with format = "stream"',
      zone_problem = "the stream that brings the windows does not say their zone",
   }
   if holds.timed then
      node.event, node.is_told = { node }, true
      node.options = { max_delay = 0, idle = FOREVER, max_ahead = FOREVER, max_outage = FOREVER }
   end
   source.node.write_filled = write_filled
   local stream = stages.add_node(source, node)
   return holds.for_ms and stream_rows.add(stream, holds) or stream
end

return M
