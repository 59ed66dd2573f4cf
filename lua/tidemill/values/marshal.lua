--- The functions of C that write tables as bytes and make tables of bytes, in one call for each
--- (engine/pipeline/script/marshal/marshal.h). They end no trace, and are quick in the interpreter
--- too.
---
--- C changes the box behind the compiler's back. So it is read only through what a call returned.
local abi = require "tidemill.abi"
local decimals = require "tidemill.values.decimals"
local longs = require "tidemill.values.longs"
local marks = require "tidemill.values.marks"
local new_table = require "table.new"
local spelling = require "tidemill.values.spelling"

local ffi, C = abi.ffi, abi.C
local type, error, rawequal, rawget, rawset = type, error, rawequal, rawget, rawset

local M = {}

-- Bits of a writer's result.
M.CHANGES, M.HAS_HOLES, M.DROPS_TEXTS, M.HAS_ALIAS, M.HAS_EMPTIED = 1, 2, 4, 8, 16

local TAKE, FAIL, TEXTS, RECORDS, SAY = 0, 1, 2, 3, 4 -- enum marshal_request
local NULLS_DROPPED, NULLS_SHOWN = 0, 3
local HAS_TEXTS, SLOT_COUNT = 7, 14 + 512 + 64 -- enum marshal_slot

local NAMES_MAX = 1024 -- of a shape, for the marks of parts

local BOX = { false, false }

local function new_buffer() return abi.new_buffer(2 ^ 40) end

local context = new_table(SLOT_COUNT, 0)
context[1], context[2], context[3], context[4] = marks.null, marks.OBJECT, spelling.MARK, BOX
context[5], context[6] = new_buffer(), new_buffer()
context[9], context[10] = decimals.MODEL, longs.MODEL
context[11] = setmetatable({}, { __mode = "v" })
local outlines = new_buffer()
context[12], context[13] = outlines, 0

local function direct(name, makes_table)
   ffi.cdef(("void %s(void);"):format(name)) -- only for its address
   return ffi.direct(C[name], context, makes_table)
end

M.pack = direct("mill_marshal_pack", false)
M.pack_kept = direct("mill_marshal_pack_kept", false)
M.is_plain = direct("mill_marshal_is_plain", false)
M.has_members = direct("mill_marshal_has_members", false)
M.json = direct("mill_marshal_json", false)
M.key = direct("mill_marshal_key", false)
M.holes = direct("mill_marshal_holes", true)
M.fill = direct("mill_marshal_fill", false)
M.length = direct("mill_marshal_length", false)
M.use_wholes = direct("mill_marshal_use_wholes", false)
M.extend = direct("mill_marshal_extend", false)
M.aliases = direct("mill_marshal_aliases", true)
M.sorted_keys = direct("mill_marshal_sorted_keys", true)

local is_value = direct("mill_marshal_is_value", false)
local unpack = direct("mill_marshal_unpack", true)
local unpack_cell = direct("mill_marshal_unpack_cell", true)
local read_key = direct("mill_marshal_read_key", true)
local read_json = direct("mill_marshal_read_json", true)
local read_partial = direct("mill_marshal_read_partial", true)
local all_members = direct("mill_marshal_all_members", true)
local read_list = direct("mill_marshal_read_list", true)
local read_names = direct("mill_marshal_read_names", true)
local copy = direct("mill_marshal_copy", true)

--- Empty the box, and handle the requests FAIL and TEXTS, which all makers of tables may send.
---@return any its value, integer its request
local function open(box)
   local value, request = box[1], box[2]
   box[1] = false
   if request == FAIL then error(value, 0) end
   if request == TEXTS then
      spelling.expect_texts()
      context[HAS_TEXTS] = true
   end
   return value, request
end

local function make_records(places, bytes, record_of)
   local records, first = {}, ffi.cast("const char *", bytes)
   for i = 1, #places / 2 do records[i] = record_of(first + places[2 * i - 1], places[2 * i]) end
   return records
end

--- Go on with a value of msgpack for which C returned the box.
local function finish_unpack(box, bytes, size, record_of, records)
   local value, request = open(box)
   if request == TAKE then return value end
   if request == RECORDS then records = make_records(value, bytes, record_of) end
   local t = unpack(bytes, size, records)
   if rawequal(t, BOX) then t = finish_unpack(t, bytes, size, record_of, records) end
   return t
end

--- The value at the start of some msgpack. Raises an error if it is damaged.
---@param record_of function(pointer, size): the value of a record in it
function M.unpack(bytes, size, record_of)
   local t = unpack(bytes, size)
   if rawequal(t, BOX) then t = finish_unpack(t, bytes, size, record_of) end
   return t
end

--- Like M.unpack, for the bytes of a struct mill_cell.
function M.unpack_cell(cell, record_of)
   local t = unpack_cell(cell)
   if rawequal(t, BOX) then t = finish_unpack(t, cell.ptr, cell.len, record_of) end
   return t
end

--- Whether some bytes are exactly one value of msgpack.
function M.is_value(bytes, size) return is_value(bytes, size) ~= 0 end

--- The value of an encoded key. Raises an error if it is damaged.
function M.read_key(bytes, size)
   local t = read_key(bytes, size)
   if rawequal(t, BOX) then t = open(t) end
   return t
end

--- A JSON object or array as a table, with everything in it. Of several members with one name, the
--- first counts.
---@param nulls table|false|nil what members that are null become: mill.null; false leaves them out,
---   and nil does what the job's option says
function M.read_json(text, size, nulls, is_list)
   local rule = nulls and NULLS_SHOWN or nulls == false and NULLS_DROPPED or spelling.nulls()
   local t = read_json(text, size, rule, is_list)
   if rawequal(t, BOX) then
      local name, request = open(t)
      if request == SAY then spelling.of_null(name) end
      t = M.read_json(text, size, nulls, is_list)
   end
   return t
end

--- What C takes as the shape of partial tables (engine/pipeline/script/marshal/partial.h).
---@param members table<string, boolean|table> false: it is not read; true: all of it may be; or its
---   shape
---@param sets_any boolean whether any other member may be set
---@return table
function M.shape(members, sets_any)
   local names = {}
   for name in next, members do names[#names + 1] = name end
   table.sort(names)
   local shape = new_table(4 + 2 * #names, 0) -- enum shape_slot
   shape[1], shape[2], shape[3], shape[4] = #names, sets_any or #names > NAMES_MAX, false, -1
   for i, name in ipairs(names) do shape[2 * i + 3], shape[2 * i + 4] = name, members[name] end
   return shape
end

--- Like M.read_json for an object, but the table may be partial.
---@param text ffi.cdata*|string
---@param size integer
---@param shape table
---@return table
function M.read_partial(text, size, shape)
   local t = read_partial(text, size, spelling.nulls(), shape)
   if rawequal(t, BOX) then
      open(t)
      t = M.read_json(text, size)
   end
   return t
end

--- Free the rest of all partial tables so far. They must not be used again.
function M.drop_partials() C.mill_buffer_clear(outlines) end

--- For messages about the members of a table that may be partial.
---@param t table
---@return table a new one with all its members; those in them may still be partial
function M.all_members(t)
   local all = all_members(t)
   if rawequal(all, BOX) then
      open(all)
      all = all_members(t)
   end
   return all
end

--- A JSON array as a list, in which objects are views. @param document ffi.cdata* of its text
function M.read_list(document)
   local t = read_list(document)
   if rawequal(t, BOX) then
      open(t)
      t = M.read_list(document)
   end
   return t
end

--- The names of a JSON object's members, in order.
function M.read_names(text, size)
   local t = read_names(text, size)
   if rawequal(t, BOX) then t = open(t) end
   return t
end

--- Copy the members that C has left to Lua.
local function finish_copy(box, replace, argument)
   local rest = open(box)
   for i = 2, #rest, 3 do
      local inner, name = rest[i], rest[i + 1]
      local v = rawget(inner, name)
      if type(v) == "table" then
         v = copy(v, replace ~= nil, rest[i + 2])
         if rawequal(v, BOX) then v = finish_copy(v, replace, argument) end
      else
         v = replace(v, argument)
      end
      rawset(inner, name, v)
   end
   return rest[1]
end

--- A copy of a table, and of the tables in it. Other values are their own copies.
function M.copy(v)
   if type(v) ~= "table" then return v end
   local t = copy(v)
   if rawequal(t, BOX) then t = finish_copy(t) end
   return t
end

--- Like M.copy, with replace(cdata, argument) in place of each cdata that is no integer.
function M.copy_with(v, replace, argument)
   if type(v) ~= "table" then return v end
   local t = copy(v, true)
   if rawequal(t, BOX) then t = finish_copy(t, replace, argument) end
   return t
end

return M
