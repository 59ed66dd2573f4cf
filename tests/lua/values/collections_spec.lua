-- Goal: the order of a walk, on which the numbers of stages rest, and the other small functions.
require "half"
local collections = require "tidemill.values.collections"

it("a walk gives each element once, after those that it leads to, also in a circle", function()
   local edges = { a = { "b", "c" }, b = { "d" }, c = { "d", "a" }, d = {}, e = { "b" }, f = {} }
   local list, set = collections.reached({ "a", "e", "c" }, function(name) return edges[name] end)
   assert.same({ "d", "b", "c", "a", "e" }, list)
   assert.same({ "a", "b", "c", "d", "e" }, collections.sorted_keys(set))
end)

it("a set is made of a list or of words", function()
   assert.same({ a = true, b = true }, collections.set_of " a\n b a")
   assert.same({ ["a b"] = true }, collections.set_of { "a b" })
end)

it("merging changes neither table, and the second wins", function()
   local first = { a = 1, b = 2 }
   assert.same({ a = 1, b = false }, collections.merged(first, { b = false }))
   assert.same({ a = 1, b = 2 }, first)
end)

it("a field that is false does not count", function()
   assert.same({ { a = 0 } }, collections.having({ {}, { a = false }, { a = 0 } }, "a"))
end)
