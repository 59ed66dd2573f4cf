--- Tables that stay msgpack (engine/pipeline/data/packed_map.c), for functions that only read their
--- fields and so cannot tell the difference.
---
--- A function may change a table that is in a field. So the first read of anything but a string, a
--- number or a boolean makes the whole table, which stands for the value from then on.
local abi = require "tidemill.abi"

local ffi, C = abi.ffi, abi.C
local str, type, byte = ffi.string, type, ffi.typeof("const uint8_t *")
local STRING, NUMBER, EMPTY, BOOLEAN = abi.STRING, abi.NUMBER, abi.EMPTY, abi.BOOLEAN
local PACKED = abi.PACKED

local M = {}

--- Make the function that gives the value of a cell. A map is valid until its next call.
---@param value_of function(cell): the value, with tables
function M.reader(value_of)
   local cell, found = ffi.new("struct mill_cell"), ffi.new("struct mill_cell")
   local whole = false
   local last_name, last_text = false, "" -- several functions often read the same string

   local function read(_, name)
      if last_name and rawequal(name, last_name) then return last_text end
      if not whole and type(name) == "string"
         and C.mill_packed_find(found, cell.ptr, cell.len, name, #name) then
         local kind = found.kind
         if kind == STRING then
            last_name = false -- this call may be stopped halfway
            last_text = str(found.ptr, found.len)
            last_name = name
            return last_text
         end
         if kind == NUMBER then return found.num end
         if kind == EMPTY then return nil end
         if kind == BOOLEAN then return found.len ~= 0 end
      end
      whole = whole or value_of(cell)
      return whole[name]
   end
   local map = setmetatable({}, { __index = read })

   return function(c)
      if c.kind ~= PACKED or bit.rshift(ffi.cast(byte, c.ptr)[0], 4) ~= 8 then -- up to 15 members
         return (value_of(c))
      end
      cell.kind, cell.len, cell.ptr, whole, last_name = PACKED, c.len, c.ptr, false, false
      return map
   end
end

return M
