--- Functions for whole records: mill.copy, mill.object, mill.with, mill.pick, mill.fields,
--- mill.json and mill.msgpack. A record is a view or a table. The results have no views in them,
--- and keep the texts of the numbers that they copy (spelling.lua).
local abi = require "tidemill.abi"
local decimals = require "tidemill.values.decimals"
local integers = require "tidemill.values.integers"
local longs = require "tidemill.values.longs"
local marks = require "tidemill.values.marks"
local marshal = require "tidemill.values.marshal"
local new_table = require "table.new"
local spelling = require "tidemill.values.spelling"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C
local is_view = views.is_view

local M = {}

local TEXT_MAX = 112 * 2 ^ 20 -- a value of 16 MiB can take six times as much in JSON: NUL bytes do

local function check_record(name, e)
   if not is_view(e) and (type(e) ~= "table" or e == marks.null) then
      error(("mill.%s: needs a record, not %s"):format(name, e == nil and "nil" or type(e)), 3)
   end
end

local function table_of_view(v, nulls)
   return is_view(v) and views.to_table(v, nulls) or v
end

local function copy(v, nulls)
   if is_view(v) then return (views.to_table(v, nulls)) end
   if type(v) ~= "table" then return v end
   return (marks.note(marshal.copy_with(v, table_of_view, nulls)))
end

--- A copy that the script may keep and change; views in it become tables.
function M.copy(v) return copy(v) end

--- A copy of a record that is written as {} when it is empty.
---@param fields any nil, false and null stand for no fields
---@return table
function M.object(fields)
   if not fields or rawequal(fields, marks.null) then return (marks.object {}) end
   check_record("object", fields)
   local result = copy(fields)
   return getmetatable(result) == nil and marks.object(result) or result
end

--- A copy to compare with others: it has only what a script sees.
function M.plain(v) return spelling.plain(copy(v, false)) end

local function check_fields(fields)
   if is_view(fields) then return (views.to_table(fields)) end
   if type(fields) ~= "table" then
      error(("mill.with: the fields must be a table, not %s"):format(type(fields)), 3)
   end
   return fields
end

--- A record that loses its last field stays an object.
local function set_fields(result, fields)
   local loses_field = false
   for name, value in pairs(fields) do
      if value == marks.null then
         result[name], loses_field = nil, loses_field or type(name) == "string"
      else
         result[name] = copy(value)
      end
   end
   spelling.replace(result, fields)
   if loses_field and getmetatable(result) == nil and marshal.has_members(result) == 0 then
      marks.object(result)
   end
end

--- A copy of a record with some fields set. A field that is set to mill.null is removed.
function M.with(e, fields)
   check_record("with", e)
   fields = check_fields(fields)
   local result = copy(e)
   set_fields(result, fields)
   return result
end

local function copy_partly(v, shape)
   if not is_view(v) then return (copy(v)) end
   local text, size = views.text_of(v)
   return (marshal.read_partial(text, size, shape))
end

--- Makes a mill.copy that gives partial tables of views (compile/edits.lua).
---@param shape table of marshal.shape
---@return function
function M.partial_copy(shape)
   return function(v) return (copy_partly(v, shape)) end
end

--- The same for mill.with.
---@param shape table
---@return function
function M.partial_with(shape)
   return function(e, fields)
      check_record("with", e)
      fields = check_fields(fields)
      local result = copy_partly(e, shape)
      set_fields(result, fields)
      return result
   end
end

local function spelling_of(e, name)
   if is_view(e) then return (views.spelling(e, name)) end
   local texts = spelling.texts_of(e)
   return texts and texts[name]
end

--- @return table? the texts of the result so far
local function pick_one(result, texts, e, name)
   local value = e[name]
   local text = (type(value) == "number" or type(value) == "nil") and spelling_of(e, name)
   result[name] = copy(value)
   if text then
      texts = texts or new_table(0, 2)
      texts[name] = text
   end
   return texts
end

--- A table of some fields of a record. The first eight take no loop, since a loop would end the
--- trace of the loop over the records.
function M.pick(e, ...)
   check_record("pick", e)
   local count = select("#", ...)
   local result, texts = new_table(0, count), nil
   local n1, n2, n3, n4, n5, n6, n7, n8 = ...
   if count >= 1 then texts = pick_one(result, texts, e, n1) end
   if count >= 2 then texts = pick_one(result, texts, e, n2) end
   if count >= 3 then texts = pick_one(result, texts, e, n3) end
   if count >= 4 then texts = pick_one(result, texts, e, n4) end
   if count >= 5 then texts = pick_one(result, texts, e, n5) end
   if count >= 6 then texts = pick_one(result, texts, e, n6) end
   if count >= 7 then texts = pick_one(result, texts, e, n7) end
   if count >= 8 then texts = pick_one(result, texts, e, n8) end
   for i = 9, count do texts = pick_one(result, texts, e, (select(i, ...))) end
   if texts then spelling.attach(result, texts, true) else marks.object(result) end
   return result
end

--- The names of a record's fields as a list: those of a view in their order, those of a table
--- sorted.
function M.fields(e)
   check_record("fields", e)
   if is_view(e) then return views.fields(e) end
   if type(rawget(e, 0)) == "userdata" then e = marshal.all_members(e) end -- a partial table
   local names = {}
   for name in pairs(e) do names[#names + 1] = name end
   table.sort(names, function(a, b) return tostring(a) < tostring(b) end)
   return names
end

local buffer = abi.new_buffer(TEXT_MAX)
local size_out = ffi.new("size_t[1]")

local function take_text()
   if C.mill_buffer_failed(buffer) then error("the text is larger than 112 MiB", 0) end
   local text = C.mill_buffer_text(buffer, size_out)
   local result = ffi.string(text, size_out[0])
   C.mill_buffer_clear(buffer)
   return result
end

local function check_text(name, text)
   if type(text) ~= "string" then
      error(("mill.%s.decode: needs a string, not %s"):format(name, type(text)), 3)
   end
end

M.json = {}

--- A value as JSON text.
function M.json.encode(v)
   C.mill_buffer_clear(buffer)
   values.json(buffer, v, 1)
   C.mill_json_end(buffer)
   return take_text()
end

--- The value of a JSON text; null is mill.null.
function M.json.decode(text)
   check_text("json", text)
   local value, wrong = views.decode(text)
   if wrong then error(("mill.json.decode: %s"):format(wrong), 2) end
   return value
end

M.msgpack = {}

local is_rounding_said = false

--- Replace the numbers for which msgpack has no type, in a value that nobody else has.
local function without_exact(v)
   if decimals.is_one(v) then return tostring(v) end
   if longs.is_one(v) then
      if integers.are_all_whole then return tostring(v) end
      if not is_rounding_said then C.mill_long_encoded(tostring(v)) end
      is_rounding_said = true
      return longs.near(v)
   end
   if longs.is_whole(v) then return v + 0LL end
   if type(v) ~= "table" then return v end
   for name, inner in next, v do
      if type(inner) == "table" or type(inner) == "cdata" then v[name] = without_exact(inner) end
   end
   return v
end

--- A value as msgpack that any program reads: views become maps, numbers have no texts, and
--- decimals are strings. So are long integers in v2.
function M.msgpack.encode(v)
   C.mill_buffer_clear(buffer)
   values.pack(buffer, without_exact(spelling.plain(copy(v), marks.null)))
   return take_text()
end

local is_damaged

--- The value of a record in msgpack. Its text may come from anywhere, so it is checked to be JSON.
local function read_record(text)
   local value, wrong = views.decode(text)
   is_damaged = is_damaged or wrong ~= nil or not text:find("^[ \t\r\n]*{")
   return is_damaged and marks.null or value
end

--- Like msgpack.encode, but decimals and long integers stay what they are. For requests to a job.
---@param v any
---@return string
function M.pack_request(v)
   C.mill_buffer_clear(buffer)
   values.pack(buffer, spelling.plain(copy(v), marks.null))
   return take_text()
end

--- The value of some msgpack; nil is mill.null.
function M.msgpack.decode(text)
   check_text("msgpack", text)
   is_damaged = false
   local before = views.copy_from_c(read_record)
   local ran, ok, value = pcall(values.unpack, text)
   views.copy_from_c(before)
   if not ran then error(("mill.msgpack.decode: %s"):format(tostring(ok)), 2) end
   if not ok or is_damaged then
      error("mill.msgpack.decode: needs exactly one msgpack value", 2)
   end
   if value == nil then return marks.null end
   return value
end

return M
