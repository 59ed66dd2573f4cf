-- Goal: each element of a list is one record. Method: examples.
local half = require "half"
local records = require "tidemill.connectors.lua.records"

it("ends each line, and keeps an element in one", function()
   assert.same({ "", "", "a\nb\n" }, { records.lines "", records.lines {}, records.lines "a\nb" })
   assert.equal('{ }\n{"a":1}\n', records.lines({ "{\r\n}\n", { a = 1 } }, true))
   assert.equal("a\\nb\n", records.lines { "a\nb" })
end)

it("refuses what would be lost", function()
   assert.matches("write { record }", half.failure(records.lines, { a = 1 }))
   assert.matches("has a nil", half.failure(records.lines, { "a", [9] = "b" }))
   assert.matches("needs strings", half.failure(records.frames, { {} }))
end)
