-- Goal: a member is what was stored under a key that may be the same, or what a variable has.
require "half"
local heap = require "tidemill.analysis.heap"

local function read(object, key)
   local found = {}
   heap.read({ parts = {}, handlers = {} }, { object }, key, found)
   return found
end

it("a computed key may be any key", function()
   local t, a, b = heap.new { is_new = true }, heap.new {}, heap.new {}
   heap.store({ t }, "a", { a })
   assert.equal(0, #read(t, "b"))
   assert.is_true(read(t, heap.ANY)[a])
   heap.store({ t }, heap.ANY, { b })
   assert.is_true(read(t, "b")[b])
end)

it("the members of a variable have its present values, also inherited ones", function()
   local object = heap.new { variable = {} }
   heap.note(object, setmetatable({ n = 1, list = {} }, { __index = { f = print } }))
   assert.is_nil(read(object, "n")[1].may_be_table)
   assert.is_true(read(object, "list")[1].may_be_table)
   assert.is_true(read(object, "later")[1].may_be_table)
   assert.equal(print, read(object, "f")[1].values[1])
end)
