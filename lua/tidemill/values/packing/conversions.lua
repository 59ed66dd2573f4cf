--- What the code of compiler.lua calls. Numbers travel as two words of 32 bits, and only this file
--- uses the FFI: it has no pointer, so no format or position can reach beyond a string.
local abi = require "tidemill.abi"
local integers = require "tidemill.values.integers"
local numbers = require "tidemill.values.numbers"

local ffi, floor, type, tonumber = abi.ffi, math.floor, type, tonumber

local M = {}

local NAN = 0 / 0
local both = ffi.new "union { int32_t words[2]; int64_t i64; uint64_t u64; double d; float f; }"
local tobit = bit.tobit

--- Raise an error at the script's line: it has called generated code, which has called this file.
---@param argument integer
---@param name string
---@param why string
local function fail(argument, name, why)
   error(("bad argument #%d to '%s' (%s)"):format(argument, name, why), 4)
end

function M.fail(argument, name, why) fail(argument, name, why) end

---@param v any
---@param argument integer
---@param name string
---@return string
function M.text(v, argument, name)
   if type(v) == "string" then return v end
   if type(v) ~= "number" then fail(argument, name, "string expected, got " .. type(v)) end
   return (tostring(v))
end

---@param position any
---@param size integer of the string
---@return integer offset
function M.offset(position, size)
   if position == nil then return 0 end
   local at = tonumber(position)
   if not at or at ~= floor(at) then fail(3, "unpack", "whole number expected") end
   at = at < 0 and size + at or at - 1
   if at < 0 or at > size then fail(3, "unpack", "initial position out of string") end
   return at
end

--- An integer as records have it: a Lua number up to 2^53.
---@param high integer below 0 for a negative integer
---@param low integer
---@return number|ffi.cdata*
function M.integer(high, low)
   if high >= -2 ^ 21 and high < 2 ^ 21 then return high * 2 ^ 32 + low end
   both.words[0], both.words[1] = tobit(low), tobit(high)
   return (integers.plain(high < 0 and both.i64 or both.u64))
end

-- LuaJIT keeps its pointers in the bits of NaNs, so a NaN from the input must never be loaded.

---@param word integer
---@return number
function M.float(word)
   if word % 2 ^ 31 > 0x7f800000 then return NAN end
   both.words[0] = tobit(word)
   return both.f
end

---@param high integer
---@param low integer
---@return number
function M.double(high, low)
   local top = high % 2 ^ 31
   if top > 0x7ff00000 or top == 0x7ff00000 and low > 0 then return NAN end
   both.words[0], both.words[1] = tobit(low), tobit(high)
   return both.d
end

---@param v any
---@return number?
local function to_number(v)
   if type(v) == "cdata" then return numbers.is_exact(v) and numbers.near(v) or nil end
   return (tonumber(v))
end

--- A large decimal or long integer has lost digits as a Lua number.
---@param v any
---@param n number v as a Lua number
---@return boolean
local function is_whole(v, n)
   return n == floor(n) and (type(v) ~= "cdata" or math.abs(n) < 2 ^ 53)
end

---@param v any
---@param argument integer
---@param least number
---@param beyond number
---@return integer high, integer low
function M.split_integer(v, argument, least, beyond)
   local n = integers.is_one(v) and v or to_number(v)
   if not n then fail(argument, "pack", "number expected, got " .. type(v)) end
   if type(n) == "number" and not is_whole(v, n) then
      fail(argument, "pack", "number has no integer representation")
   elseif n < least or n >= beyond then
      fail(argument, "pack", least < 0 and "integer overflow" or "unsigned overflow")
   end
   if type(n) == "number" then return floor(n / 2 ^ 32), n % 2 ^ 32 end
   both.u64 = n
   return both.words[1], both.words[0]
end

---@param v any
---@param argument integer
---@param size 4|8
---@return integer high, integer low
function M.split_float(v, argument, size)
   local n = to_number(v)
   if not n then fail(argument, "pack", "number expected, got " .. type(v)) end
   if n ~= n then return 0x7ff80000, size == 4 and 0x7fc00000 or 0 end -- the same on any processor
   if size == 4 then both.f = n else both.d = n end
   return both.words[1], both.words[0]
end

return M
