-- Goal: a column is named as the prompt shows it. Method: readers are called with rows.
require "half"
local columns = require "tidemill.api.questions.columns"

local PAIRS = { keyed = true }

it("a field with a dot comes before a path", function()
   local read = columns.reader("select", {}, "a.b[2]")
   assert.equal(1, (read { ["a.b[2]"] = 1, a = { b = { 2, 3 } } }))
   assert.equal(3, (read { a = { b = { 2, 3 } } }))
   assert.is_nil((read { a = "text" }))
end)

it("value is a field of a record, and else the whole value", function()
   local read = columns.reader("select", PAIRS, "value")
   assert.same({ 1, 2 }, { (read("k", 1)), (read("k", { value = 2 })) })
end)

it("a name is never taken for code", function()
   local name = '"] (ROW) %s\n'
   assert.equal(1, (columns.reader("select", {}, name) { [name] = 1 }))
end)

it("a pair's key does not hide a field of that name", function()
   assert.equal('{"key":1,"a":2}', tostring(columns.flattener(PAIRS)(1, { a = 2 })))
   assert.equal('{"key":1,"value":{"key":2}}', tostring(columns.flattener(PAIRS)(1, { key = 2 })))
end)
