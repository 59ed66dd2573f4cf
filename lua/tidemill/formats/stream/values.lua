--- Writes and reads the keys and values of a stream's lines (engine/formats/stream).
local abi = require "tidemill.abi"
local marshal = require "tidemill.values.marshal"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C
local type, error = type, error
local is_view, text_of, pack = views.is_view, views.text_of, values.pack

ffi.cdef [[
void mill_stream_add_record(struct buffer *into, const char *text, size_t size,
   struct buffer *scratch);
bool mill_stream_add_value(struct buffer *into, const struct buffer *packed);
void mill_stream_add_id(struct buffer *into, const char *id, size_t size);
struct arena *mill_stream_open(void);
void mill_stream_close(struct arena *scratch);
const char *mill_stream_read_record(const char *text, size_t size, const char *places,
   size_t places_size, struct buffer *into);
const char *mill_stream_read_value(const char *text, size_t size, struct arena *scratch,
   struct buffer *into);
]]

local M = {}

local VALUE_BYTES_MAX = 2 ^ 25

local bytes = abi.new_buffer(VALUE_BYTES_MAX)
local scratch = ffi.gc(C.mill_stream_open(), C.mill_stream_close)

--- Append any value in the form that M.read reads.
---@param b ffi.cdata*
---@param v any
---@return boolean is_object
local function add(b, v)
   if type(v) == "number" and C.mill_json_number(b, v) then return false end
   C.mill_buffer_clear(bytes)
   pack(bytes, v)
   local is_object = C.mill_stream_add_value(b, bytes)
   return is_object
end
M.add = add

--- Append a row's value, and the members that say how to read it. A record stays as it is.
---@param b ffi.cdata*
---@param v any
function M.add_value(b, v)
   if is_view(v) then
      local text, size = text_of(v)
      C.mill_stream_add_record(b, text, size, bytes)
   elseif add(b, v) then
      C.mill_json_raw(b, ',"tagged":true', 14)
   end
end

--- The buffer is used again, so a record in it needs a copy.
local function copy_record(pointer, size)
   return views.of_copy(ffi.cast("const char *", pointer), size)
end

---@param text ffi.cdata*|string
---@param size integer
---@return any
function M.read(text, size)
   local wrong = C.mill_stream_read_value(text, size, scratch, bytes)
   if wrong ~= nil then error(ffi.string(wrong), 0) end
   local value = marshal.unpack(C.mill_buffer_data(bytes), C.mill_buffer_size(bytes), copy_record)
   return value
end

--- A record with decimals.
---@param record any its cell
---@param places any the cell of their places
---@return ffi.cdata* view
function M.read_record(record, places)
   local wrong = C.mill_stream_read_record(record.ptr, record.len, places.ptr, places.len, bytes)
   if wrong ~= nil then error(ffi.string(wrong), 0) end
   local view = views.of_copy(C.mill_buffer_data(bytes), C.mill_buffer_size(bytes))
   return view
end

return M
