require "half"
local doubts = require "tidemill.api.doubts"
local lost_lists = require "tidemill.compile.lost_lists"
local summary = require "tidemill.analysis.summary"
local views = require "tidemill.values.views"

it("warns once, and only when the operator with the change reads the list", function()
   local say, control = stub(doubts, "say"), { op = 1 }
   finally(function() say:revert() views.watch {} end)
   local function changes(e) e.xs[1] = 0 end
   lost_lists.watch({ operators = { { node = {} }, { node = { fn = changes } } } },
      { control = control, summary_of = summary.of })
   local e = views.of_kept('{"xs":[2,1],"ys":[3]}')
   changes(e)
   control.op = 2
   assert.same({ 3 }, e.ys)
   assert.stub(say).called(0)
   changes(e)
   changes(e)
   assert.stub(say).called(1)
end)
