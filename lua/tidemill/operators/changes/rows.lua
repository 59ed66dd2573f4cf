--- What the stages of changing rows share: how a loop gives them a row
--- (engine/pipeline/flow/change.h), and how the loops after them begin.
local abi = require "tidemill.abi"
local needs = require "tidemill.values.needs"
local values = require "tidemill.values.values"

local C = abi.C
local error = error

abi.ffi.cdef [[void mill_change_narrow(struct buffer *version, const struct buffer *value,
   const char *need, size_t size, uint32_t origin, struct buffer *scratch);]]

local M = {}

--- enum mill_item_id
M.NO_ID, M.ID, M.ID_DESCENDING, M.ID_HASHED = 0, 1, 2, 3

--- The longest time for which windows are kept; it stands for "for ever".
M.FOREVER_MS = 36500 * 24 * 3600 * 1000

local ROW_BYTES_MAX, KEY_BYTES_MAX = 16 * 2 ^ 20, 64 * 2 ^ 10

---@param max number? bytes; those of a row by default
---@return ffi.cdata* buffer
function M.new_buffer(max)
   return abi.new_buffer(max or ROW_BYTES_MAX)
end

--- Makes the function that gives a finished row to the stage.
---@param linker table
---@return fun(row: ffi.cdata*, origin: number)
function M.giver(linker)
   local control = linker.control
   return function(row, origin)
      if not C.mill_change_give(control, origin, row) then
         error("the row is larger than 16 MiB, or its key longer than 15 KiB", 0)
      end
   end
end

--- Makes the functions that write a row with one item, whose value is a version.
---@param linker table
---@return table made
local function make_writer(linker)
   local key, value, give = linker.key, linker.value, M.giver(linker)
   local row, suffix, own_key = M.new_buffer(), M.new_buffer(), M.new_buffer(KEY_BYTES_MAX)
   local whole, scratch = M.new_buffer(), M.new_buffer()
   local write_key, pack = values.key, values.pack
   local writer = {}
   function writer.begin(k, start_ms, end_ms)
      write_key(key, k)
      C.mill_change_begin(row, key, start_ms, end_ms, 1, 0)
      C.mill_buffer_clear(suffix)
   end
   function writer.tag(text) C.mill_json_raw(suffix, text, #text) end
   function writer.number(n) C.mill_change_number(suffix, "", 0, n) end
   function writer.version(v, time, start_ms, end_ms, is_filled, k, need, origin)
      if k ~= nil then write_key(own_key, k) end
      C.mill_change_version(value, time, start_ms, end_ms, is_filled, k ~= nil and own_key or nil)
      if need then
         C.mill_buffer_clear(whole)
         pack(whole, v)
         C.mill_change_narrow(value, whole, need, #need, origin, scratch)
      else
         pack(value, v)
      end
   end
   function writer.give(id, origin)
      C.mill_change_item(row, suffix, id, value)
      give(row, origin)
   end
   return { writer = writer }
end

--- The bounds of the window in hand, as two arguments.
---@param w table the writer of a loop
---@param is_wanted any
---@return string
function M.window_of(w, is_wanted)
   return is_wanted and w.window and w.window.first .. ", " .. w.window.last or "0, 0"
end

---@param w table
---@return string code
local function is_filled(w) return w.window and w.may_fill and w:is_filled() or "false" end

--- Write the code that gives the row in hand to a stage.
---@param w table the writer of a loop
---@param node table the stage's
---@param row table code: key, that of its group, and perhaps order, a number to sort by; value,
---   time, is_filled and own_key of its version. Also: tag; id, enum mill_item_id; in_window,
---   whether its group is that of its window; has_window, whether its version has the window;
---   need, what is kept of its value, with origin, an enum change_origin
function M.write(w, node, row)
   local writer = w:made("rows" .. node.id, node, make_writer, "writer")
   w:add("%s.begin(%s, %s)", writer, row.key, M.window_of(w, row.in_window))
   if row.tag then w:add("%s.tag(%q)", writer, row.tag) end
   if row.order then w:add("%s.number(%s)", writer, row.order) end
   local need = needs.encode(row.need or true)
   w:add("%s.version(%s, %s, %s, %s, %s%s)", writer, row.value or w.value, row.time or 0,
      M.window_of(w, row.has_window), row.is_filled or is_filled(w), row.own_key or "nil",
      need == "" and "" or (", %s, %d"):format(w:constant("need" .. node.id, need), row.origin))
   w:add("%s.give(%d, %s)", writer, row.id, w.origin)
end

--- The time of the row in hand, if the stage needs it and its window does not tell it.
---@param w table
---@param node table
---@return string? code
function M.time_of(w, node)
   return node.keeps_time and not (node.windowed and w.window) and w.time or nil
end

--- Read the window or the time of group g.
---@param w table
---@param node table
function M.read_time(w, node)
   if node.windowed then
      w:add("local ws, we = g.start_ms, g.end_ms local tm = we - 1")
      w.window = { first = "ws", last = "we" }
   else
      w:add("local tm = g.state.num")
   end
   w.time = "tm"
end

--- Let a stage keep the groups of windows only for as long as their rows can change.
---@param node table
---@param for_ms number
function M.expire_windows(node, for_ms)
   if for_ms == math.huge then return end
   node.expires, node.correct_for, node.keeps_time = true, for_ms, true
end

--- How long a window's results can change after it has closed. A late record can extend a
--- session that ended up to one gap before it.
---@param window table
---@param correct_for number? ms
---@return number ms
function M.changes_for(window, correct_for)
   local ms = correct_for or 0
   return ms > 0 and window.kind == "session" and ms + window.size or ms
end

return M
