-- Faults that releases of LuaJIT had or have: each function computes something and returns it with
-- the right result. tools/luajit/check.c runs each in a process of its own, several times, since
-- some depend on luck.
-- luacheck: ignore 331
--   luajit faults.lua            how many there are
--   luajit faults.lua N          run the one of that number
local faults = {}

local function fault(name, run) faults[#faults + 1] = { name = name, run = run } end

fault("a local that holds a new table each round (#994)", function()
   local turn, sum = { mine = false }, 0
   for i = 1, 2000 do
      if turn.mine then sum = sum + 1 end
      if i % 2 == 1 then turn = { mine = true } else turn = { mine = false } end
   end
   return sum, 1000
end)

fault("a field of a new table that is set twice (#1128)", function()
   local orders, kept = {}, {}
   for i = 1, 5000 do orders[i] = { price = 10, discount = i % 4 == 0 and 1 or nil } end
   for i = 1, 5000 do
      local order = orders[i]
      local r = {}
      r.price = 0
      r.price = order.price
      if order.discount then kept[#kept + 1] = r end
   end
   local sum = 0
   for _, r in ipairs(kept) do sum = sum + r.price end
   return sum, 12500
end)

fault("the length of a table that grows under another name (4ef96cff)", function()
   local function grow(a, b)
      local wrong = 0
      for i = 1, 500 do
         local before = #a
         b[before + 1] = i
         if #a ~= before + 1 then wrong = wrong + 1 end
      end
      return wrong
   end
   local t = {}
   return grow(t, t), 0
end)

fault("an element that was read before its list grew (#1117)", function()
   local lists, sum = {}, 0
   for i = 1, 3000 do lists[i] = { 1, 2, 3, 4 } end
   for i = 1, 3000 do
      local t = lists[i]
      local first = t[1]
      t[#t + 1] = i
      sum = sum - first
   end
   return sum, -3000
end)

fault("an element that was read before table.clear (#1117)", function()
   local clear = require "table.clear"
   local lists, left = {}, 0
   for i = 1, 1000 do lists[i] = { i, 2 } end
   for i = 1, 1000 do
      local t = lists[i]
      local v = t[1]
      clear(t)
      left = left - v
   end
   return left, -500500
end)

-- The register of x was overwritten, by luck: so the same function many times.
fault("bit.band(x, k), and then x again (asm_tobit)", function()
   local text = [[
      local rows = ...
      local function two(a, b) return a * 2 - b end
      return function(to)
         local a, c = 1, 3
         for i = 1, to do
            for _ = 1, 3 do
               a = bit.band(rows[i].price, 43)
               c = two(rows[i].price, 7)
            end
         end
         return a, c
      end
   ]]
   local rows, wrong = {}, 0
   for i = 1, 400 do rows[i] = { price = i * 5 } end
   for _ = 1, 30 do
      local f = loadstring(text)(rows)
      for n = 130, 390, 130 do
         local a, c = f(n)
         if a ~= bit.band(n * 5, 43) or c ~= n * 10 - 7 then wrong = wrong + 1 end
      end
      jit.flush()
   end
   return wrong, 0
end)

-- The new table is taken to have a place for the field already: the value is lost, and the table is
-- broken. Not mended upstream in November 2026: constructor.patch does.
fault("a field that the constructor does not have", function()
   local function last(to)
      local t, n = {}, 0
      for i = 1, to do
         if n >= 0 then t.z = i end
         n = n + 1
         if i % 3 == 0 then t = { w = false } end
      end
      return t.z
   end
   local wrong = 0
   for to = 100, 400 do
      if last(to) ~= (to % 3 ~= 0 and to or nil) then wrong = wrong + 1 end
   end
   return wrong, 0
end)

fault("a field that another constructor has", function()
   local group, groups = {}, {}
   for i = 1, 1000 do
      group.last = i
      if i % 2 == 1 then
         group = { name = "new" }
         groups[#groups + 1] = group
      end
   end
   local wrong = 0
   for i = 1, #groups - 1 do
      if groups[i].last ~= 2 * i + 1 or groups[i].name ~= "new" then wrong = wrong + 1 end
   end
   return wrong, 0
end)

fault("local a, b = ... in a loop (6bda30d8)", function()
   local function f(...)
      local sum = 0
      for _ = 1, 500 do
         local a, b = ...
         sum = sum + a * 10 + b
      end
      return sum
   end
   return f(1, 2, 3), 6000
end)

fault("NaN as a key (#1069)", function()
   local function count(values)
      local seen = {} -- luacheck: ignore 241
      for i = 1, #values do seen[values[i]] = true end
   end
   local values = {}
   for i = 1, 400 do values[i] = i + 0.5 end
   values[401] = 0 / 0
   return pcall(count, values), false
end)

fault("math.max with NaN (#1082)", function()
   local function f(t)
      local count = 0
      for i = 1, 1000 do
         local m = math.max(t[i], 5)
         if m ~= m then count = count + 1 end
         m = math.max(5, t[i])
         if m ~= m then count = count + 100000 end
      end
      return count
   end
   local t = {}
   for i = 1, 1000 do t[i] = i % 2 == 0 and 0 / 0 or 1 end
   jit.off(f)
   local wanted = f(t)
   jit.on(f)
   return f(t), wanted
end)

fault("a product of 64-bit integers that is compared with 0 (#1376)", function()
   local ffi = require "ffi"
   local a, b, zero = ffi.new("int64_t[?]", 1000), ffi.new("int64_t[?]", 1000), 0
   for i = 0, 999 do a[i], b[i] = i + 1, i % 2 end
   for i = 0, 999 do
      if a[i] * b[i] == 0 then zero = zero + 1 end
   end
   return zero, 500
end)

fault("shifts of masks of 64 bits (#1079)", function()
   local function f()
      local sum = 0ULL
      for i = 1, 500 do
         sum = sum + bit.rol(bit.band(i, 0xffffULL), 40)
            + bit.rshift(bit.band(i * 0x100000001ULL, 0xff00000000ULL), 8)
      end
      return tostring(sum)
   end
   local compiled = f()
   jit.off(f, true)
   jit.flush(f, true)
   return compiled, f()
end)

fault("string.format with half a digit (#1363)", function()
   return ("%.0f %.1f %.2f"):format(0.5, 0.25, 0.125), "0 0.2 0.12"
end)

fault("math.ceil(-0.9) without the JIT (674afcd4)", function()
   local function f(x) return 1 / math.ceil(x) end
   jit.off(f)
   return f(-0.9), -math.huge
end)

-- LuaJIT means the next four to be otherwise. Scripts rely on integers.patch, which changes them.
fault("whole numbers as text", function()
   return 2 ^ 53 .. " " .. tostring(2LL ^ 60), "9007199254740992 1152921504606846976"
end)

fault("cdata as a number in string.format", function()
   local ffi = require "ffi"
   local price = ffi.metatype("struct { int n; }", { __tostring = function() return "2.5" end })
   return ("%.2f %s %d"):format(price(), price(), price()), "2.50 2.5 2"
end)

fault("64-bit integers as keys", function()
   local seen, count = {}, 0
   for i = 1, 1000 do
      local id = 2LL ^ 60 + i % 10
      if not seen[id] then seen[id], count = true, count + 1 end
   end
   return count, 10
end)

fault("64-bit integers in comparisons", function()
   return 2LL ^ 60 < math.huge and -1LL < 1ULL, true
end)

fault("64-bit integers times a fraction", function()
   return tonumber(2LL ^ 60 * 0.5), 2 ^ 59
end)

fault("an unsigned integer times a fraction", function()
   local list, count = { 9223372036854900056ULL, 9223372036854900056ULL }, 0
   for i = 1, 1000 do
      if list[i % 2 + 1] * 0.5 == 4611686018427450368 then count = count + 1 end
   end
   return count, 1000
end)

fault("wholes", function()
   local ffi = require "ffi"
   local whole = ffi.metatype("const volatile int64_t", { __mul = function() return 1 end })
   local seen, count = { [2LL ^ 60] = 1 }, 0
   for _ = 1, 1000 do
      local id = whole(2LL ^ 60)
      count = count + id * 16 + tonumber(id * 16LL) + seen[id]
   end
   return count, 2000
end)

fault("%d beyond 64 bits", function()
   return ("%d %023d"):format(2 ^ 64, "-89490200001234567891"),
      "18446744073709551616 -0089490200001234567891"
end)

local number = tonumber((...))
if not number then return #faults end
local got, wanted = faults[number].run()
if got ~= wanted then
   error(("%s gives %s instead of %s"):format(faults[number].name, tostring(got),
      tostring(wanted)), 0)
end
