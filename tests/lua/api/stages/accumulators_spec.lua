-- Goal: the aggregates that keep more than a number add, merge and give results. Method: their
-- functions, called as loops call them.
local half = require "half"
local placed = require "placed"

local function accumulator(node, place)
   local fresh, linker = placed.load("tidemill.api.stages.accumulators", place or {})
   node.id = 1
   return fresh.make(linker, node)
end

it("distinct counts keys", function()
   local acc = accumulator { built_in = "distinct", fn = function(v) return v % 3 end }
   local a, b = acc.init(), acc.init()
   for v = 1, 7 do acc.add(a, v, "k") end
   assert.equal(3, acc.result(a))
   acc.add(b, 1, "k")
   acc.merge(b, a)
   assert.equal(3, acc.result(b))
   acc = accumulator { built_in = "distinct" }
   a = acc.init()
   for _, v in ipairs { "1", 1, "1", 1LL, true } do acc.add(a, v) end
   assert.equal(3, acc.result(a))
end)

it("a list is in order of time, epoch, block and place; records of one place stay in order",
   function()
      local place = {}
      local acc = accumulator({ built_in = "list" }, place)
      local a, b = acc.init(), acc.init()
      acc.add(a, "d", "k", 5, 1)
      acc.add(a, "e", "k", 5, 1)
      acc.add(a, "c", "k", 5, 0)
      place.order = 2
      acc.add(b, "f", "k", 5, 0)
      acc.add(b, "a", "k", 1, 9)
      place.epoch = 2
      acc.add(b, "g", "k", 5, 0)
      place.epoch, place.order = 1, 0
      acc.add(b, "b", "k", 4, 9)
      acc.merge(b, a)
      assert.same({ "a", "b", "c", "d", "e", "f", "g" }, acc.result(b))
   end)

--- Values of which each has a score, many the same, and what the n best of them are.
local function scored(count, n)
   local values = {}
   for i = 1, count do values[i] = { i = i, score = i * 7919 % 1000 } end
   local best = { unpack(values) }
   table.sort(best, function(a, b)
      if a.score ~= b.score then return a.score > b.score end
      return a.i < b.i
   end)
   for i = 1, count do best[i] = i <= n and tostring(best[i].i) or nil end
   return values, best
end

local function add_scored(acc, into, values, from, step)
   for i = from, #values, step do
      acc.add(into, tostring(i), "k", 10, math.ceil(i / 2)) -- each record gives two
   end
end

it("top is right for any n, however its parts are merged", function()
   for _, n in ipairs { 1, 2, 3, 16, 17, 100, 499, 500, 600 } do
      local values, best = scored(500, n)
      local function score(v) return values[tonumber(v)].score end
      local acc = accumulator { built_in = "top", n = n, fn = score }
      local a, b, all = acc.init(), acc.init(), acc.init()
      add_scored(acc, all, values, 1, 1)
      assert.same(best, acc.result(all))
      for i = 1, 500 do acc.add(i % 4 < 2 and a or b, tostring(i), "k", 10, i) end
      acc.merge(a, b)
      assert.same(best, acc.result(a))
   end
end)

it("top of a script that had a larger n before", function()
   local values, best = scored(100, 5)
   local function score(v) return values[tonumber(v)].score end
   local before = accumulator { built_in = "top", n = 20, fn = score }
   local acc = accumulator { built_in = "top", n = 5, fn = score }
   local a, b = before.init(), before.init()
   add_scored(before, a, values, 1, 2)
   add_scored(before, b, values, 2, 2)
   acc.merge(a, b)
   assert.same(best, acc.result(a))
end)

it("top of a script that had a larger n, and just as many values as the new n", function()
   local before = accumulator { built_in = "top", n = 7 }
   local acc = accumulator { built_in = "top", n = 2 }
   local a, b = before.init(), acc.init()
   before.add(a, 1, "k", 10, 1)
   before.add(a, 2, "k", 10, 2)
   acc.add(b, 7, "k", 10, 3)
   acc.merge(a, b)
   assert.same({ 7, 2 }, acc.result(a))
end)

it("what top costs for a record hardly grows with n", function()
   local function instructions(n)
      local acc, count = accumulator { built_in = "top", n = n }, 0
      local list = acc.init()
      jit.off()
      debug.sethook(function() count = count + 1 end, "", 1000)
      for i = 1, 4 * n do acc.add(list, i, "k", 10, i) end -- each is the best
      debug.sethook()
      jit.on()
      return count / n
   end
   assert.truthy(instructions(4000) < 2 * instructions(500))
end)

it("top keeps the n largest, of equal ones the earlier", function()
   local acc = accumulator { built_in = "top", n = 3, fn = function(v) return #v end }
   local a, b = acc.init(), acc.init()
   for i, v in ipairs { "aa", "b", "cccc", "dd" } do acc.add(a, v, "k", 10, i) end
   assert.same({ "cccc", "aa", "dd" }, acc.result(a))
   acc.add(b, "ee", "k", 9, 1)
   acc.add(b, "fff", "k", 20, 1)
   acc.merge(a, b)
   assert.same({ "cccc", "fff", "ee" }, acc.result(a))
   acc = accumulator { built_in = "top", n = 1 }
   assert.equal("needs a number, a string or a list, not a boolean",
      half.failure(acc.add, acc.init(), true, "k", 1, 1))
   assert.equal("needs a number, a string or a list, not NaN",
      half.failure(acc.add, acc.init(), 0 / 0, "k", 1, 1))
end)

it("an aggregate of the script's is taken as it is", function()
   local given = { init = print, add = print, merge = print }
   assert.equal(given, accumulator { acc = given })
end)
