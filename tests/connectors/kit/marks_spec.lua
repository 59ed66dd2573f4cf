-- Goal: a mark says which rows to send again. Method: examples.
require "half"
local marks = require "tidemill.connectors.kit.marks"

it("a mark covers earlier batches, and a part of its own", function()
   local mark = marks.after(2, 3, 5)
   assert.same({ 5, 3, 0 },
      { marks.rows_of(mark, 1, 5), marks.rows_of(mark, 2, 5), marks.rows_of(mark, 3, 5) })
   assert.same({ marks.GOOD, marks.UNUSED }, { marks.judge(mark, 1, 2), marks.judge("", 0, 0) })
end)
