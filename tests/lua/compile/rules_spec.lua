-- Goal: under test, a function that folds values is refused where its results depend on how workers
-- share the values, with the values that show it; a good one is never refused, and nothing changes
-- for it.
-- Method: good functions on random values of all kinds, and wrong ones on few.
require "half"
local rules = require "tidemill.compile.rules"
local values = require "tidemill.values.values"

local function watch(node)
   rules.watch { stages = { { node = node } } }
   return node
end

--- Fold values as a worker does. @return the result, or nil and the message
local function fold(node, list)
   local ok, result = pcall(function()
      local v = list[1]
      for i = 2, #list do v = node.fn(v, list[i]) end
      return v
   end)
   if ok then return result end
   return nil, result
end

local function reduce(f, ...)
   return fold(watch { combine = "lua", fn = f }, { ... })
end

describe("a good function is left alone", function()
   local function random_list(make)
      local list = {}
      for i = 1, math.random(2, 12) do list[i] = make() end
      return list
   end
   local function number() return math.random(-5, 5) * 10 ^ math.random(-9, 9) end
   local function counts()
      local t = {}
      for _ = 1, math.random(0, 4) do t["k" .. math.random(5)] = math.random(9) end
      return t
   end

   local GOOD = {
      sum = { number, function(a, b) return a + b end },
      ["a product"] = { function() return 1 + math.random() end, function(a, b) return a * b end },
      ["a maximum"] = { number, math.max },
      ["the longest text"] = { function() return ("x"):rep(math.random(9)) end,
         function(a, b) return #b > #a and b or a end },
      ["a sum and a count, changed in place"] = {
         function() return { sum = number(), time = 1.7e12 + math.random(99), n = 1 } end,
         function(a, b)
            a.sum, a.n, a.time = a.sum + b.sum, a.n + b.n, math.max(a.time, b.time)
            return a
         end },
      ["counts of names"] = { counts, function(a, b)
         for name, n in pairs(b) do a[name] = (a[name] or 0) + n end
         return a
      end },
      ["lists put together"] = { function() return random_list(number) end, function(a, b)
         for _, v in ipairs(b) do a[#a + 1] = v end
         return a
      end },
      ["what fails whatever comes"] = { number, function() return 1 end },
   }
   for name, good in pairs(GOOD) do
      it(name, function()
         math.randomseed(11)
         for _ = 1, 50 do
            local list = random_list(good[1])
            local wanted = fold({ fn = good[2] }, values.copy(list))
            assert.same({ wanted }, { reduce(good[2], unpack(values.copy(list))) })
         end
      end)
   end

   it("also if its results change by themselves", function()
      local n = 0
      assert.equal(1, (reduce(function() n = n + 1 return n end, 5, 6)))
   end)
end)

describe("a wrong function is refused with the values that show it:", function()
   local function message(f, ...) return (select(2, reduce(f, ...))) end

   it("the mean", function()
      assert.equal(rules.BEGINS .. "the result depends on how the values are grouped\n"
         .. "  a = 1\n  b = 2\n  c = 2\n  f(f(a, b), c) = 1.75\n  f(a, f(b, c)) = 1.5\n"
         .. "  Each worker folds a part of them. Fold for example a sum and a count, and divide "
         .. "later.",
         message(function(a, b) return (a + b) / 2 end, 1, 2))
   end)

   it("one that only takes a new value on the right", function()
      assert.matches("a = {\"n\":1}\n.* f%(a, f%(b, c%)%) fails: .*field 'v'",
         message(function(a, b) return { n = a.n + b.v } end, { n = 1 }, { v = 2, n = 3 }))
   end)

   it("one that keeps the first of equal values", function()
      local text = message(function(a, b) return b.n > a.n and b or a end, { n = 1, id = "x" },
         { n = 1, id = "y" })
      assert.matches("depends on the order of the values\n", text)
      assert.matches('\n  f%(b, a%) = {"id":"y","n":1}\n', text)
   end)

   it("one that shows itself with the third value", function()
      local function f(a, b) return a == 3 and b == 9 and 0 or a + b end
      assert.matches("a = 3\n  b = 9\n", message(f, 1, 2, 9))
   end)

   it("a count that is wrong by one beside large numbers", function()
      assert.matches("grouped", message(function(a, b)
         return { t = math.max(a.t, b.t), n = a.n + 1 }
      end, { t = 1.7e12, n = 1 }, { t = 1.8e12, n = 1 }))
   end)
end)

describe("an inverse function", function()
   local function slide(f, inverse, ...)
      return select(2, fold(watch { combine = f and "lua" or "sum", fn = f, inverse = inverse },
         { ... }))
   end

   it("takes away what was added, but for rounding and for zeros", function()
      assert.is_nil(slide(nil, function(a, b) return a - b end, 0.1, 0.2, 1e9, 7))
      assert.is_nil(slide(function(a, b)
         local sum = { x = (a.x or 0) + (b.x or 0), y = (a.y or 0) + (b.y or 0) }
         return sum
      end, function(a, b)
         return { x = a.x - (b.x or 0), y = a.y - (b.y or 0) }
      end, { x = 1 }, { y = 2 }))
   end)

   it("is refused if it does not", function()
      assert.matches("\n  a = 1\n  b = 2\n  inverse%(f%(a, b%), b%) = 5\n",
         slide(nil, function(a, b) return a + b end, 1, 2))
   end)
end)

describe("the functions of an aggregate", function()
   local function aggregate(merge, result)
      local acc = watch { acc = {
         init = function() return { sum = 0, n = 0 } end,
         add = function(a, v) a.sum, a.n = a.sum + v, a.n + 1 end,
         merge = merge, result = result,
      } }.acc
      local a = acc.init()
      local ok, err = pcall(function()
         for i = 1, 3 do a = acc.add(a, i) or a end
      end)
      return ok and a or err
   end
   local function merge_well(a, b) a.sum, a.n = a.sum + b.sum, a.n + b.n end

   it("agree with each other", function()
      assert.same({ sum = 6, n = 3 }, aggregate(merge_well))
      assert.matches('merge and add give different results\n.*'
         .. '\n  add%(a, value%) = {"n":1,"sum":1}\n',
         aggregate(function(a, b) a.sum, a.n = a.sum + b.sum, a.n + 2 end))
   end)

   it("give the same in any order", function()
      local acc = watch { acc = {
         init = function() return {} end,
         add = function(a, v) a.last = v end,
         merge = function(a, b) a.last = b.last or a.last end,
      } }.acc
      assert.matches('\n  merge%(a, b%) = {"last":2}\n  merge%(b, a%) = {"last":1}\n',
         select(2, pcall(acc.add, { last = 1 }, 2)))
   end)

   it("may differ in what the result does not show", function()
      local function merge(a, b)
         merge_well(a, b)
         a.merges = (a.merges or 0) + 1
      end
      assert.is_string(aggregate(merge))
      assert.is_table(aggregate(merge, function(a) return a.sum / a.n end))
   end)

   it("of combine_by_key begin with a value", function()
      local acc = watch { acc = {
         create = function(v) return { v } end,
         add = function(a, v) a[#a + 1] = v end,
         merge = function(a) return a end,
      } }.acc
      assert.matches("merge and add give different", select(2, pcall(acc.add, acc.create(1), 2)))
   end)
end)

it("only so many calls are tried", function()
   local calls = 0
   local node = watch { combine = "lua", fn = function(a, b)
      calls = calls + 1
      return a + b
   end }
   for i = 1, 5000 do node.fn(i, 1) end
   assert.is_true(calls > 5000 and calls < 20000)
end)
