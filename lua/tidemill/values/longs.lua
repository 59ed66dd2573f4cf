--- Long integers: whole numbers beyond 64 bits (engine/pipeline/data/long_integer.h). One has all
--- its digits as a key, in comparisons and as text. Arithmetic takes the nearest Lua number,
--- unless an operand is a whole (wholes.lua).
---
--- Only C makes them (script/marshal/numbers.c), and equal ones are one object. So they work as the
--- keys of tables.
local abi = require "tidemill.abi"
local integers = require "tidemill.values.integers"

local ffi, C = abi.ffi, abi.C
local type, error, tostring, istype = type, error, tostring, ffi.istype

local M = {}

local long_type = ffi.typeof [[
   struct {
      const double tidemill_near_;
      const uint32_t tidemill_size_;
      const char tidemill_text_[80];
      const bool tidemill_is_sum_;
   }
]]

---@param v any
---@return boolean
local function is_one(v) return type(v) == "cdata" and istype(long_type, v) end
M.is_one = is_one

--- Whether a value is a long or 64-bit integer that is a whole.
---@param v any
---@return boolean
local function is_whole(v)
   if is_one(v) then return integers.are_all_whole or v.tidemill_is_sum_ end
   return (integers.is_whole(v))
end
M.is_whole = is_whole

--- The nearest Lua number of a long or 64-bit integer; any other value as it is.
---@param v any
---@return any
local function near(v)
   if type(v) ~= "cdata" then return v end
   if istype(long_type, v) then return v.tidemill_near_ end
   if integers.is_one(v) then return (integers.near(v)) end
   return v
end
M.near = near

---@param v ffi.cdata*
---@return ffi.cdata* text, integer bytes; valid as long as v
function M.text_of(v) return v.tidemill_text_, v.tidemill_size_ end

--- @return number below 0, 0 or above 0; NaN if the other is NaN; nil if it is no number
local function compare(a, b)
   if is_one(b) then
      return (C.mill_long_compare(a.tidemill_text_, a.tidemill_size_, b.tidemill_text_,
         b.tidemill_size_))
   end
   if integers.is_one(b) then return a.tidemill_near_ end -- it lies beyond all of them
   if type(b) ~= "number" then return nil end
   return b ~= b and b or C.mill_long_compare_number(a.tidemill_text_, a.tidemill_size_, b)
end

local function order(a, b)
   local result
   if is_one(a) then result = compare(a, b) else result = compare(b, a) end
   if not result then error(("attempt to compare %s with %s"):format(type(a), type(b)), 3) end
   return is_one(a) and result or -result
end

local function text(v) return ffi.string(v.tidemill_text_, v.tidemill_size_) end

local is_decimal, of_decimals

--- Let decimals do the operations in which one of them is on the right of a long integer.
---@param is_theirs fun(v: any): boolean
---@param meta table their metamethods
function M.give_way_to(is_theirs, meta) is_decimal, of_decimals = is_theirs, meta end

---@param name string of a metamethod
---@param own function
---@return function
local function operator(name, own)
   return function(a, b)
      if is_decimal and is_decimal(b) then return of_decimals[name](a, b) end
      return own(a, b)
   end
end

local of_wholes

---@param meta table the metamethods of wholes
function M.compute_wholes_with(meta) of_wholes = meta end

---@param name string of a metamethod
---@param rounded function
---@return function
local function arithmetic(name, rounded)
   return operator(name, function(a, b)
      if is_whole(a) or is_whole(b) then return of_wholes[name](a, b) end
      return rounded(a, b)
   end)
end

ffi.metatype(long_type, {
   __add = arithmetic("__add", function(a, b) return near(a) + near(b) end),
   __sub = arithmetic("__sub", function(a, b) return near(a) - near(b) end),
   __mul = arithmetic("__mul", function(a, b) return near(a) * near(b) end),
   __div = arithmetic("__div", function(a, b) return near(a) / near(b) end),
   __mod = arithmetic("__mod", function(a, b) return near(a) % near(b) end),
   __pow = function(a, b) return near(a) ^ near(b) end,
   __unm = arithmetic("__unm", function(a) return -a.tidemill_near_ end),
   __eq = operator("__eq", function(a, b)
      if is_one(a) then return compare(a, b) == 0 end
      return compare(b, a) == 0
   end),
   __lt = operator("__lt", function(a, b) return order(a, b) < 0 end),
   __le = operator("__le", function(a, b) return order(a, b) <= 0 end),
   __concat = function(a, b)
      return (is_one(a) and text(a) or a) .. (is_one(b) and text(b) or b)
   end,
   __tostring = text,
   __index = function(v, name)
      error(("the number %s has no field %q"):format(text(v), tostring(name)), 2)
   end,
})

--- An object of this type, for C.
M.MODEL = long_type()

return M
