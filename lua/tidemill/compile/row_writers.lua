--- Writes the rows of outputs: records, pairs, and pairs with a window, in each format.
local abi = require "tidemill.abi"
local spelling = require "tidemill.values.spelling"
local values = require "tidemill.values.values"

local ffi, C = abi.ffi, abi.C
local type, error, tostring = type, error, tostring
local plain = spelling.plain -- {1.0} and {1} are one key

ffi.cdef "void mill_json_drop_marks(struct buffer *b, size_t from);"

local M = {}

local function text(b, v)
   if type(v) == "string" then
      C.mill_json_raw(b, v, #v)
   elseif type(v) ~= "number" then
      local from = C.mill_buffer_size(b) -- a string before it may have the bytes of a mark
      values.json(b, v, 1)
      C.mill_json_drop_marks(b, from)
   elseif not C.mill_json_number(b, v) then
      local shown = tostring(v) -- nan and inf, which JSON does not have
      C.mill_json_raw(b, shown, #shown)
   end
end

-- The bounds of the last window, and their text. Most rows have the window of the row before.
local bounds, bounds_text = ffi.new("double[2]", 0 / 0), abi.new_buffer(256)

local function window(b, first, last, filled)
   if first ~= bounds[0] or last ~= bounds[1] then
      bounds[0] = 0 / 0 -- this call may be stopped halfway
      C.mill_buffer_clear(bounds_text)
      C.mill_json_raw(bounds_text, '{"start_ms":', 12)
      C.mill_json_number(bounds_text, first)
      C.mill_json_raw(bounds_text, ',"end_ms":', 10)
      C.mill_json_number(bounds_text, last)
      bounds[1] = last
      bounds[0] = first
   end
   C.mill_json_raw(b, C.mill_buffer_data(bounds_text), C.mill_buffer_size(bounds_text))
   if filled then C.mill_json_raw(b, ',"filled":true', 14) end
   C.mill_json_raw(b, "}", 1)
end

local writers = {}

function writers.json(b, v) values.json(b, v, 1) end

function writers.json_pair(b, v, k, first, last, filled)
   C.mill_json_raw(b, "[", 1)
   values.json(b, k, 1)
   C.mill_json_raw(b, ",", 1)
   values.json(b, v, 1)
   if first then
      C.mill_json_raw(b, ",", 1)
      window(b, first, last, filled)
   end
   C.mill_json_raw(b, "]", 1)
end

writers.text = text

function writers.text_pair(b, v, k, first, last, filled)
   C.mill_json_raw(b, "(", 1)
   text(b, k)
   C.mill_json_raw(b, ",", 1)
   text(b, v)
   if first then
      C.mill_json_raw(b, ",", 1)
      window(b, first, last, filled)
   end
   C.mill_json_raw(b, ")", 1)
end

writers.print = text
writers.print_pair = writers.text_pair

function writers.rows(b, v) values.pack(b, v, 1) end

function writers.rows_pair(b, v, k, first, last, filled)
   C.mill_pack_array(b, first and 3 or 2)
   values.pack(b, k, 1)
   values.pack(b, v, 1)
   if first then
      C.mill_pack_map(b, filled and 3 or 2)
      C.mill_pack_string(b, "start_ms", 8)
      C.mill_pack_number(b, first)
      C.mill_pack_string(b, "end_ms", 6)
      C.mill_pack_number(b, last)
      if filled then
         C.mill_pack_string(b, "filled", 6)
         values.pack(b, true, 1)
      end
   end
end

M.pack_pair = writers.rows_pair

--- Tests and the prompt show a deletion as a null under the target's key.
---@param write function a writer of pairs
---@param target table see operators/changes/shown.lua
---@return function
local function shown_deleter(write, target)
   return function(b, _, k, first, last, _, target_key)
      if target_key ~= nil then k = target_key end
      write(b, nil, k, target.by_window and first or nil, last)
   end
end

--- A row that an output cannot encode fails in tests and at the prompt too.
---@param write function
---@param encode function see api/outputs/encoders.lua
---@return function
local function with_encoding(write, encode)
   return function(b, v, k, first, last, filled)
      if type(v) ~= "nil" and not rawequal(v, values.null) then encode(v) end
      write(b, v, k, first, last, filled)
   end
end

--- Tests and the prompt have one format for all outputs.
local function find_writer(linker, node, what, rows)
   local make = what.deletes and node.make_deleter or node.make_writer
   if make and not linker.host.format then
      return make {
         keyed = what.keyed, windowed = what.windowed, rows = rows, scratch = linker.value,
         text = text, json = writers.json, json_pair = writers.json_pair,
         text_pair = writers.text_pair, has_slices = what.has_slices, deletes = what.deletes,
         rows_value = writers.rows, rows_pair = writers.rows_pair, input = node.input,
         control = linker.control,
      }
   end
   local format = linker.host.format or node.format
   if what.deletes then return shown_deleter(writers[format .. "_pair"], node.target_rows) end
   local write = writers[what.keyed and format .. "_pair" or format]
   if node.encoder then return with_encoding(write, node.encoder.encode) end
   if not what.has_slices then return write end
   return function(b, v, k)
      write(b, v and ffi.string(v.ptr, v.len), k and ffi.string(k.ptr, k.len))
   end
end

--- The function that writes one row of an output.
---@param linker table of segments.lua
---@param what table {output=, keyed=, windowed=}. With `deletes`, it gets the last row of a key,
---   and writes its deletion. With `has_target_key`, its first argument is the target's key
function M.make(linker, what)
   local node = linker.plan.outputs[what.output].node
   local rows = ffi.cast("struct mill_rows *", linker.host.rows[what.output])
   local write = find_writer(linker, node, what, rows)
   local key_buffer, write_key = linker.key, values.key
   local sorted = node.sorted
   local function put(v, k, first, last, filled, target_key)
      local has_key = sorted and k ~= nil and not rawequal(k, values.null) -- after an outer join
      if has_key then write_key(key_buffer, k) else C.mill_buffer_clear(key_buffer) end
      local b = C.mill_row_begin(rows)
      write(b, v, k, first, last, filled, target_key)
      if C.mill_row_end(rows, key_buffer) ~= 0 then error("the row is larger than 16 MiB", 0) end
   end
   if what.has_target_key and what.keyed then
      return function(key, k, v, first, last, filled) put(v, k, first, last, filled, key) end
   elseif what.has_target_key then
      return function(key, v) put(v, nil, nil, nil, nil, key) end
   elseif what.windowed then
      return function(k, v, first, last, filled) put(v, plain(k), first, last, filled) end
   end
   if what.keyed then return function(k, v) put(v, plain(k)) end end
   return put
end

return M
