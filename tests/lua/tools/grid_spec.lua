-- Goal: rows fit into the terminal, and no value is taken for another.
require "half"
local columns = require "tidemill.tools.columns"
local grid = require "tidemill.tools.grid"
local values = require "tidemill.values.values"

local function names_of(_, row)
   local list = {}
   for name in pairs(row) do list[#list + 1] = name end
   table.sort(list)
   return list
end

local function show(rows, shape, width)
   local lines, left_out = grid.lines(rows, shape or "records", width or 80, names_of)
   return "\n" .. table.concat(lines, "\n") .. "\n", left_out
end

it("fields become columns, numbers stand right", function()
   assert.equal([[

 name   | price
--------+-------
 tea    |   3.5
 Zürich |    10
        |
 ""     | null
 "null" | 3.5
]], show { { name = "tea", price = 3.5 }, { name = "Zürich", price = 10 }, {},
      { name = "", price = values.null }, { name = "null", price = "3.5" } })
end)

it("records without fields have one column", function()
   assert.equal("\n value\n--------\n      1\n {2, 3}\n", (show { 1, { 2, 3 } }))
end)

it("pairs have a key, results of windows a window, too", function()
   assert.equal("\n key | value\n-----+-------\n a   |     1\n", show({ { "a", 1 } }, "pairs"))
   assert.equal([[

 key | window                   | n
-----+--------------------------+---
 a   | 1970-01-01 00:00:10 +10s | 1
]], show({ { "a", { n = 1 }, { start_ms = 10000, end_ms = 20000 } } }, "windows"))
end)

it("a narrow terminal gets fewer columns, and short texts", function()
   local row = { a = ("x"):rep(100), b = "次次次", c = 3 }
   local text, left_out = show({ row }, "records", 20)
   for line in text:gmatch("[^\n]+") do assert.truthy(columns.width_of(line) <= 20, line) end
   assert.same({ "b", "c" }, left_out)
   text, left_out = show({ row })
   assert.truthy(text:find("xx.. | 次次次 | 3", 1, true), text)
   assert.same({}, left_out)
end)
