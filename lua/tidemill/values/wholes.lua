--- The arithmetic of *wholes*: 64-bit and long integers whose results are true, so that a script
--- need not care how large a number is (engine/pipeline/data/whole.c).
---
--- A large sum is a whole, and so is what a script computes from a whole. With M.use_for_all, every
--- large integer that the engine gives to a script is one. Without it, a stored whole has a mark:
--- MSGPACK_SUM of engine/pipeline/data/msgpack.h.
local abi = require "tidemill.abi"
local decimals = require "tidemill.values.decimals"
local integers = require "tidemill.values.integers"
local longs = require "tidemill.values.longs"
local marshal = require "tidemill.values.marshal"
local numbers = require "tidemill.values.numbers"

local ffi, C = abi.ffi, abi.C
local type, error, tonumber = type, error, tonumber
local NUMBER, STRING, INT64, UINT64 = abi.NUMBER, abi.STRING, abi.INT64, abi.UINT64
local signed, unsigned, near = integers.WHOLE, integers.UNSIGNED_WHOLE, longs.near

local M = {}

--- Say whether all large integers that this Lua state reads from now on are wholes.
---@param is_so boolean
function M.use_for_all(is_so)
   integers.are_all_whole = is_so
   marshal.use_wholes(is_so)
end

---@type any, any
local left, right = ffi.new("struct mill_cell"), ffi.new("struct mill_cell")

---@param cell any a struct mill_cell
---@param v any
---@return boolean whether it is a Lua number or an integer
local function put(cell, v)
   if type(v) == "number" or integers.is_one(v) then
      integers.put(cell, v)
   elseif longs.is_one(v) then
      cell.kind, cell.ptr, cell.len = STRING, longs.text_of(v)
   else
      return false
   end
   return true
end

---@return number|ffi.cdata*
local function result()
   local kind = left.kind
   if kind == NUMBER then return left.num end
   if kind == INT64 then return (signed(left.i64)) end
   if kind == UINT64 then return (unsigned(left.u64)) end
   return (marshal.unpack_cell(left))
end

--- The nearest caller in a script.
---@return table? info
---@return integer level as the function that asks counts it
local function find_caller()
   local level, caller = 1, debug.getinfo(1, "S")
   while caller and caller.source:sub(1, 1) ~= "@" do
      level, caller = level + 1, debug.getinfo(level + 1, "Slf")
   end
   return caller, level - 1
end

---@param v any
local function refuse(v)
   local _, level = find_caller()
   error(("attempt to perform arithmetic on a %s value"):format(type(v)), level)
end

--- Convert a string, as Lua does. A table with a metatable may have operators of its own.
---@param v any
---@return any
local function operand(v)
   local kind = type(v)
   if kind == "number" or kind == "cdata" or kind == "table" and getmetatable(v) then return v end
   local n = tonumber(v)
   if not n then return (refuse(v)) end
   return (numbers.of_text(v, n))
end

---@param sign string
---@param apply fun(a: any, b: any): any the same operation, for other kinds of numbers
---@return function
local function operator(sign, apply)
   local code = sign:byte()
   return function(a, b)
      if decimals.is_one(b) then return (apply(decimals.make(a), b)) end
      a, b = operand(a), operand(b)
      if put(left, a) and put(right, b) and C.mill_whole_apply(code, left, right) then
         return (result())
      end
      return (apply(near(a), near(b)))
   end
end

local check_quotient ---@type function
local quotient_count, next_look = 0, math.huge

--- Show a function some of the divisions that give a Lua number. Finding the caller is slow, so it
--- sees the first ones, and then ever fewer.
---@param check fun(caller: table, quotient: number, divisor: number)
function M.watch_quotients(check) check_quotient, quotient_count, next_look = check, 0, 0 end

local function look_at(quotient, divisor)
   next_look = quotient_count * 1.1
   local caller = find_caller()
   if caller and math.abs(quotient) <= 2 ^ 53 then check_quotient(caller, quotient, divisor) end
end

local quotient_of = operator("/", function(a, b) return a / b end)

local function divide(a, b)
   local quotient = quotient_of(a, b)
   if type(quotient) ~= "number" or type(b) ~= "number" then return quotient end
   quotient_count = quotient_count + 1
   if quotient_count >= next_look then look_at(quotient, b) end
   return quotient
end

local meta = {
   __add = operator("+", function(a, b) return a + b end),
   __sub = operator("-", function(a, b) return a - b end),
   __mul = operator("*", function(a, b) return a * b end),
   __div = divide,
   __mod = operator("%", function(a, b) return a % b end),
   __pow = function(a, b) return near(operand(a)) ^ near(operand(b)) end,
   __unm = function(a) return 0 - a end,
}

ffi.metatype(signed, meta)
ffi.metatype(unsigned, meta)
longs.compute_wholes_with(meta)

local BIT, FORMAT, CONCAT, MATH, OPERATOR = 0, 1, 2, 3, 4 -- enum builtin_step
local of_cdata = debug.getmetatable(0LL)

marshal.extend({ bit.tobit, bit.tohex, bit.bnot, bit.bswap, bit.band, bit.bor, bit.bxor,
   bit.lshift, bit.rshift, bit.arshift, bit.rol, bit.ror }, BIT)
marshal.extend({ string.format }, FORMAT)
marshal.extend({ table.concat }, CONCAT)
marshal.extend({ math.sin, math.cos, math.tan, math.asin, math.acos, math.atan, math.atan2,
   math.sinh, math.cosh, math.tanh, math.frexp, math.ldexp }, MATH)
marshal.extend({ of_cdata.__add, of_cdata.__sub, of_cdata.__mul }, OPERATOR)

return M
