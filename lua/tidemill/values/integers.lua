--- 64-bit integers. A patch of LuaJIT makes them work as keys, have a text and compare exactly
--- (tools/luajit/integers.patch). Those that are wholes (wholes.lua) differ only in arithmetic.
local abi = require "tidemill.abi"

local ffi = abi.ffi
local type, tonumber, istype = type, tonumber, ffi.istype
local int64, uint64 = ffi.typeof("int64_t"), ffi.typeof("uint64_t")
local NUMBER, INT64, UINT64 = abi.NUMBER, abi.INT64, abi.UINT64

local whole, unsigned_whole = ffi.typeof("const volatile int64_t"), -- tools/luajit/wholes.patch
   ffi.typeof("const volatile uint64_t")

local M = { WHOLE = whole, UNSIGNED_WHOLE = unsigned_whole, are_all_whole = false }

function M.is_one(v)
   return type(v) == "cdata" and (istype(int64, v) or istype(uint64, v))
end

---@param v any
---@return boolean
function M.is_whole(v)
   return type(v) == "cdata" and (istype(whole, v) or istype(unsigned_whole, v))
end

---@param c ffi.cdata* a cell of the kind INT64 or UINT64
---@return ffi.cdata*
function M.of_cell(c)
   if c.kind == INT64 then return M.are_all_whole and whole(c.i64) or c.i64 end
   return M.are_all_whole and unsigned_whole(c.u64) or c.u64
end

--- The nearest Lua number. Compiled code would round an integer from 2^63 on twice.
---@param v ffi.cdata*
---@return number
function M.near(v)
   if istype(int64, v) then return (tonumber(v)) end
   return tonumber(bit.rshift(v, 11)) * 2048 + tonumber(bit.band(v, 2047))
end

--- An integer in the form in which records have it: a number up to 2^53, and unsigned only if it
--- has to be.
function M.plain(v)
   if v >= -2 ^ 53 and v <= 2 ^ 53 then return (tonumber(v)) end
   if M.is_whole(v) then return v end
   if v <= 0x7fffffffffffffffLL then return M.are_all_whole and whole(v) or int64(v) end
   return M.are_all_whole and unsigned_whole(v) or v
end

--- Put a number or an integer into a cell.
local function put(cell, v)
   if type(v) == "number" then
      cell.kind, cell.num = NUMBER, v
   elseif istype(int64, v) then
      cell.kind, cell.i64 = INT64, v
   else
      cell.kind, cell.u64 = UINT64, v
   end
   return cell
end
M.put = put

local cell = ffi.new("struct mill_cell")

--- A number or an integer as a cell, which is valid until the next call.
function M.to_cell(v) return (put(cell, v)) end

--- What a value is, for the message of a function that needs a string.
function M.kind_for_text(v)
   return M.is_one(v) and "a 64-bit integer; convert it with tostring" or type(v)
end

--- An integer as a script writes it.
function M.literal(v)
   return v .. (istype(uint64, v) and "ULL" or "LL")
end

return M
