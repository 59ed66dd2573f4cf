--- What scripts compute with numbers that are not Lua numbers: their `math` and `tonumber`, and the
--- warning about a division of 64-bit integers.
---
--- For Lua numbers, each function ends without a tail call, so that a trace can begin in it. For a
--- wrong argument it ends with one, so that the error names the script's line.
local abi = require "tidemill.abi"
local decimals = require "tidemill.values.decimals"
local integers = require "tidemill.values.integers"
local longs = require "tidemill.values.longs"
local numbers = require "tidemill.values.numbers"

local C = abi.C
local type, select, tonumber = type, select, tonumber
local is_exact, is_decimal, is_integer = numbers.is_exact, decimals.is_one, integers.is_one

local M = {}

--- The functions of `math` that scripts get in place of Lua's.
M.MATH = {}

--- Lua's own function, by the function that takes its place.
M.BUILT_IN = {}

local function replace(name, f)
   M.MATH[name], M.BUILT_IN[f] = f, math[name]
end

--- The larger or smaller of two numbers. With a decimal, it is one too.
local function pick_exact(a, b, is_max)
   local best = (is_max and b > a or not is_max and b < a) and b or a
   if is_decimal(a) or is_decimal(b) then return (decimals.if_exact(best)) end
   return best
end

for name, is_max in pairs { min = false, max = true } do
   local built_in = math[name]
   --- @return number|ffi.cdata*|nil nil if a value is no number
   local function pick(a, b)
      if not is_exact(a) then a = tonumber(a) end
      if not is_exact(b) then b = tonumber(b) end
      if not (a and b) then return nil end
      if type(a) == "number" and type(b) == "number" then return (built_in(a, b)) end
      return (pick_exact(a, b, is_max))
   end
   local function of_all(...)
      local all = { ... }
      local best = pick(all[1], all[1])
      for i = 2, select("#", ...) do best = pick(best, all[i]) end
      return best
   end
   replace(name, function(...)
      local a, b, c, d = ...
      local count = select("#", ...)
      if count == 2 and type(a) == "number" and type(b) == "number" then return (built_in(a, b)) end
      local best -- a loop would end the caller's trace
      if count == 2 then
         best = pick(a, b)
      elseif count == 3 then
         best = pick(pick(a, b), c)
      elseif count == 4 then
         best = pick(pick(a, b), pick(c, d))
      else
         best = of_all(...)
      end
      if best then return best end
      return built_in(...)
   end)
end

for name, rounding in pairs { floor = "floor", ceil = "ceiling" } do
   local built_in = math[name]
   replace(name, function(v)
      if type(v) == "number" then return (built_in(v)) end
      if is_decimal(v) then return (v:round(0, rounding)) end
      if is_exact(v) then return v end
      return built_in(v)
   end)
end

local abs = math.abs
replace("abs", function(v)
   if type(v) == "number" then return (abs(v)) end
   if is_exact(v) then return v < 0 and -v or v end
   return abs(v)
end)

for _, name in ipairs { "sqrt", "log10", "exp" } do
   local built_in = math[name]
   replace(name, function(v)
      if type(v) == "number" then return (built_in(v)) end
      return built_in(is_exact(v) and numbers.near(v) or v)
   end)
end

for _, name in ipairs { "log", "pow", "fmod" } do
   local built_in = math[name]
   replace(name, function(a, b)
      if longs.is_one(a) or name ~= "fmod" and is_exact(a) then a = numbers.near(a) end
      if b == nil and name == "log" then
         if type(a) == "number" then return (built_in(a)) end
         return built_in(a)
      end
      if type(a) ~= "number" then return built_in(a, b) end
      if type(b) == "number" then return (built_in(a, b)) end
      return built_in(a, longs.is_one(b) and numbers.near(b) or b)
   end)
end

--- The last text that tonumber or mill.number could not read. An aggregate that gets nil from a
--- function looks here for the reason (api/stages/summary.lua).
M.unread = { text = false }

local unread, cell, is_rounding_said = M.unread, abi.ffi.new("struct mill_cell"), false

local function check_rounding(text, n)
   C.mill_text_integer(text, #text, cell)
   if cell.kind == abi.INT64 and cell.i64 ~= n or cell.kind == abi.UINT64 and cell.u64 ~= n then
      is_rounding_said = true
      C.mill_integer_rounded(text, n)
   end
end

--- tonumber for scripts. It warns once if it has rounded a text which mill.number would not round.
---@param v any
---@param base integer?
---@return number?
function M.tonumber(v, base)
   if base ~= nil then return tonumber(v, base) end
   if is_exact(v) then return (numbers.near(v)) end
   local n = tonumber(v)
   if type(v) ~= "string" then return n end
   if not n then
      unread.text = v
   elseif (n >= 2 ^ 53 or n <= -2 ^ 53) and not is_rounding_said then
      check_rounding(v, n)
   end
   return n
end

local is_fraction_said = false

--- The first place says what to write, and looking for places is slow.
local function say_fraction(a, b, quotient)
   local caller = debug.getinfo(3, "Sl")
   if caller and caller.source:sub(1, 1) == "@" and caller.currentline > 0 then
      is_fraction_said = true
      C.mill_fraction_dropped(("%s:%d"):format(caller.short_src, caller.currentline),
         ("%s / %s gives %s"):format(tostring(a), tostring(b), tostring(quotient)))
   end
end

local of_cdata = debug.getmetatable(0LL)
local divide = of_cdata.__div

function of_cdata.__div(a, b)
   local quotient = divide(a, b)
   if not is_fraction_said and is_integer(quotient) and b ~= 0 and quotient * b ~= a then
      say_fraction(a, b, quotient)
   end
   return quotient
end

return M
