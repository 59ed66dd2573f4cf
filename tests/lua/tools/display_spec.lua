-- Goal: no mode loses a column or a digit, and remarks stay out of what a program reads.
local half = require "half"
local display = require "tidemill.tools.display"

local ROWS = { '{"id":9007199254740993,"note":"a long note about it","price":1.50}', '{"id":2}' }

local function shown(width) return table.concat(display.lines(ROWS, "records", width), "\n") end

after_each(function() display.begin(false) end)

it("rows that do not fit a terminal have one field on each line", function()
   display.begin(true)
   assert.matches("^ id +| note +| price\n", shown(49))
   assert.equal("-- row 1\n id    | 9007199254740993\n note  | a long note about it\n"
      .. " price | 1.50\n-- row 2\n id    | 2", shown(48))
end)

it("a pipe gets a table of any width", function()
   display.begin(false)
   assert.matches("9007199254740993 | a long note about it |  1.50", shown(20))
end)

it("a remark is not a row of JSON", function()
   display.set_mode "json"
   local lines = display.lines(ROWS, "records", 80)
   local _, _, err = half.capture(display.note, lines, "(2 rows)")
   assert.same({ ROWS, "(2 rows)\n" }, { lines, err })
end)

it("an unknown mode is refused with the list", function()
   assert.matches('"table", "lines", "json" and "csv", not "xml"',
      half.failure(display.set_mode, "xml"))
   assert.equal("table", display.mode())
end)

it("one huge cell is whole, and does not widen all other rows", function()
   local huge = ("x"):rep(3000)
   local lines = display.lines({ ('["%s",1]'):format(huge), '["a",2]' }, "pairs", 80)
   assert.truthy(lines[3]:find(huge, 1, true))
   assert.truthy(#lines[4] < 300)
end)
