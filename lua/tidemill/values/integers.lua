--- 64-bit integers. A patch of LuaJIT makes them work as keys, have a text and compare exactly
--- (tools/luajit/integers.patch).
local abi = require "tidemill.abi"

local ffi = abi.ffi
local type, tonumber, istype = type, tonumber, ffi.istype
local int64, uint64 = ffi.typeof("int64_t"), ffi.typeof("uint64_t")
local NUMBER, INT64, UINT64 = abi.NUMBER, abi.INT64, abi.UINT64

local M = {}

function M.is_one(v)
   return type(v) == "cdata" and (istype(int64, v) or istype(uint64, v))
end

--- An integer in the form in which records have it: a number up to 2^53, and unsigned only if it
--- has to be.
function M.plain(v)
   if v >= -2 ^ 53 and v <= 2 ^ 53 then return (tonumber(v)) end
   if v <= 0x7fffffffffffffffLL then return (int64(v)) end
   return v
end

local cell = ffi.new("struct mill_cell")

--- A number or an integer as a cell, which is valid until the next call.
local function to_cell(v)
   if type(v) == "number" then
      cell.kind, cell.num = NUMBER, v
   elseif istype(int64, v) then
      cell.kind, cell.i64 = INT64, v
   else
      cell.kind, cell.u64 = UINT64, v
   end
   return cell
end
M.to_cell = to_cell

--- What a value is, for the message of a function that needs a string.
function M.kind_for_text(v)
   return M.is_one(v) and "a 64-bit integer; convert it with tostring" or type(v)
end

--- An integer as a script writes it.
function M.literal(v)
   return v .. (istype(uint64, v) and "ULL" or "LL")
end

return M
