--- Sides of a pair that a join gives, without a table for each. A function that only reads their
--- fields, or makes a row of them, cannot tell: null is no member, and a whole side is written as
--- its table would be. operators/joins/sides.lua finds such functions; others get tables.
---
--- A function may change an object or an array that is in a field. So the first read of such a
--- field makes the side's table, which stands for the side from then on.
local abi = require "tidemill.abi"
local integers = require "tidemill.values.integers"
local numbers = require "tidemill.values.numbers"
local spelling = require "tidemill.values.spelling"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C
local istype, str = ffi.istype, ffi.string
local STRING, NUMBER, EMPTY, BOOLEAN = abi.STRING, abi.NUMBER, abi.EMPTY, abi.BOOLEAN
local INT64, UINT64, IS_EXACT, band = abi.INT64, abi.UINT64, abi.IS_EXACT, bit.band

local M = {}

-- Fields of records have no such names.
local joined_type = ffi.typeof [[
   struct {
      const char *const tidemill_text_;
      const uint32_t tidemill_size_;
      const double tidemill_stamp_; /* base/document_ffi.h */
   }
]]
local found = ffi.typeof("struct mill_cursor")()
local documents = ffi.gc(C.mill_documents_create(), C.mill_documents_destroy)
local new_stamp = views.new_stamp

-- The tables that were made for sides, and whether any side ever got a table.
local tables, has_tables = setmetatable({}, { __mode = "k" }), false

--- The table that stands for a side.
local function table_of(side)
   local t = tables[side]
   if not t then
      t = views.table_at(side.tidemill_text_, side.tidemill_size_)
      tables[side], has_tables = t, true
   end
   return t
end

--- An object or an array, which the table of the record contains.
local function inner_of(side, name)
   return table_of(side)[name]
end

--- A function changes a side that it took out of a table of its own.
local function write(side, name, value)
   table_of(side)[name] = value
end

local function read(side, name)
   local t = has_tables and tables[side]
   if t then return t[name] end
   local text, size, stamp = side.tidemill_text_, side.tidemill_size_, side.tidemill_stamp_
   if not C.mill_documents_find(documents, found, text, size, stamp, name, #name) then
      return nil
   end
   local c = found.value
   local kind = c.kind
   if kind == NUMBER then
      if band(c.known, IS_EXACT) == 0 then return c.num end
      return (numbers.at(found))
   end
   if kind == STRING then return (str(c.ptr, c.len)) end
   if kind == EMPTY then return nil end
   if kind == BOOLEAN then return c.len ~= 0 end
   if kind == INT64 or kind == UINT64 then return (integers.of_cell(c)) end
   local inner = inner_of(side, name)
   return inner
end

ffi.metatype(joined_type, { __index = read, __newindex = write })

--- @param text ffi.cdata*|string of a record whose fields can all be read; it stays the caller's
function M.of(text, size) return (joined_type(text, size, new_stamp())) end

function M.is_one(v) return istype(joined_type, v) end

function M.to_table(v)
   return tables[v] or views.table_at(v.tidemill_text_, v.tidemill_size_)
end

--- Append a side as its table would be written.
---@param depth integer of the table
---@return boolean whether this could be done without making the table
function M.json(b, v, depth)
   if has_tables and tables[v] then return false end
   return C.mill_json_sorted(b, v.tidemill_text_, v.tidemill_size_, depth, spelling.nulls())
end

--- Like M.json, but appends msgpack.
function M.pack(b, v, depth)
   if has_tables and tables[v] then return false end
   return C.mill_json_pack(b, v.tidemill_text_, v.tidemill_size_, depth, spelling.nulls())
end

return M
