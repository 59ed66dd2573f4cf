-- Goal: send gets what workers wrote. Method: rows are written, read, and compared with convert.
local half = require "half"
local rows = require "tidemill.connectors.lua.rows"
local values = require "tidemill.values.values"

local function through(definition, value, deletes)
   local b, scratch, use = half.buffer(999), half.buffer(999), { definition = definition }
   rows.writer(use, { json = function(into, v) values.json(into, v, 1) end, deletes = deletes,
      scratch = scratch.pointer })(b.pointer, value)
   local row, key, is_deleted = rows.read(b.text())
   assert.same({ rows.convert(use, value) }, { row, key })
   return { row, key, is_deleted }
end

local function same(_, v) return v end

it("keeps strings, tables and keys", function()
   assert.same({ "[1]", nil, false }, through({}, { 1 }))
   assert.same({ { 1 }, nil, false }, through({ encode = same }, { 1 }))
   assert.same({ "a\nb", "a\nb", true }, through({ encode = same, key = same }, "a\nb", true))
   assert.matches("a string or a table", half.failure(through, { encode = same }, nil))
   assert.matches("a string or a number", half.failure(through, { key = same }, {}))
end)
