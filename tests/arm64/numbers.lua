-- Prints what Lua's operators and functions give for numbers at the edges, a line for each call.
-- LuaJIT has a second type for small integers on arm64, but the lines must be those of amd64.
--   luajit numbers.lua interpreted | compiled
local compiled = ({ interpreted = false, compiled = true })[arg[1]]
assert(compiled ~= nil, "interpreted or compiled?")
jit.opt.start("hotloop=1")
if not compiled then jit.off() end

-- As source, where "3" is of the type for integers, and "3.5 - half" is not.
local VALUES = { "0", "1", "-1", "3", "-7", "2147483647", "-2147483648", "half - half",
   "-(half - half)", "3.5 - half", "-0.5", "2.5", "2^31", "2^32 + 1", "-2^53", "2^63", "2^64",
   "1e300", "1/0", "-1/0", "0/0" }
local OF_ONE = { "-a", "a * -1", "0 * a", "a % -1", "a % 0", "a * 0.1 + 0.7", "math.abs(a)",
   "math.floor(a)", "math.ceil(a)", "math.sqrt(a)", "select(2, math.modf(a))", "(math.modf(a))",
   "(math.frexp(a))", "tostring(a)", "tonumber(tostring(a))", "a .. ''",
   "tostring(a) * -1", "a * 8", "('%5.1f'):format(a)", "({ 1, 2, 3, [0] = 0 })[a]", "bit.tobit(a)",
   "bit.lshift(1, a)" }
-- These take an integer. What becomes of a number that does not fit is up to the processor.
local OF_32_BITS = { "math.ldexp(1, a)", "('%d'):format(a)", "('%x'):format(a)", "('abc'):sub(a)",
   "('abc'):sub(1, a)", "('abc'):byte(a)", "('abc'):find('c', a)", "1LL + a", "1ULL * a" }
local OF_TWO = { "a + b", "a - b", "a * b", "a / b", "a % b", "a < b", "a == b", "math.fmod(a, b)",
   "math.min(a, b)", "math.max(a, b)" }

local function show(ok, value)
   if not ok then return "an error" end
   if type(value) ~= "number" then return tostring(value) end
   return ("%.17g"):format(value)
end

local function print_call(expression, a, b)
   local loop = assert(loadstring(([[
      local half = ...
      local operands, results = { %s, %s }, {}
      for i = 1, 4 do
         local a, b = operands[1], operands[2]
         results[i] = %s
      end
      return results[4] ]]):format(a, b or "nil", expression)))
   print(("%s with a = %s%s: %s"):format(expression, a, b and ", b = " .. b or "",
      show(pcall(loop, 0.5))))
end

for _, a in ipairs(VALUES) do
   for _, expression in ipairs(OF_ONE) do print_call(expression, a) end
   if math.abs(loadstring("local half = 0.5 return " .. a)()) < 2 ^ 31 then
      for _, expression in ipairs(OF_32_BITS) do print_call(expression, a) end
   end
   for _, b in ipairs(VALUES) do
      for _, expression in ipairs(OF_TWO) do print_call(expression, a, b) end
      jit.flush()
   end
end
