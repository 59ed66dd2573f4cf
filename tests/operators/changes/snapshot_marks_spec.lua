-- Goal: only a row that says that more will follow keeps a table open. Method: bare events.
require "half"
local ffi = require "ffi"
local snapshot_marks = require "tidemill.operators.changes.snapshot_marks"

local function row(mark) return { op = "r", source = { snapshot = mark } } end

it("a snapshot begins, ends for its table, and ends for all", function()
   for mark, wanted in pairs { first = 1, ["true"] = 1, last_in_data_collection = 2, last = 3 } do
      assert.equal(wanted, snapshot_marks.of(row(mark)))
   end
end)

it("nothing waits after a change, or for rows without a mark", function()
   assert.equal(3, snapshot_marks.of(nil))
   for _, event in ipairs { row "incremental", { op = "r" }, { op = "r", source = "true" },
      { op = "u", source = { snapshot = "true" } } } do
      assert.equal(3, snapshot_marks.of(event))
   end
end)

it("a row of another partition does not open a table again", function()
   local noted, node = ffi.new("uint32_t[1]"), {}
   local linker = { host = { table_marks = { noted } }, plan = { stage_of = { [node] = 1 } } }
   local note = snapshot_marks.make(linker, node).note
   note(row "last_in_data_collection")
   note(row "true")
   assert.equal(2, noted[0])
end)
