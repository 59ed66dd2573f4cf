-- Goal: join of changing rows knows which side has events, and refuses what can give no right
-- rows. Method: nodes. Their rows: the random graphs of ./run.
local changing = require "changing"

it("two sides of rows give rows, and events with rows give events", function()
   assert.equal(math.huge, changing.node("rows():join(rows())").changes.for_ms)
   for text, side in pairs { ["keyed:join(rows())"] = 1, ["rows():join(keyed)"] = 2 } do
      local node = changing.node(text)
      assert.same({ "changing_join", side }, { node.stage, node.events_side })
      assert.is_nil(node.changes)
   end
end)

it("results of windows meet in their window, for as long as they change", function()
   local node = changing.node("counts():join(counts())")
   assert.is_true(node.by_window)
   assert.equal(3600e3, node.changes.for_ms)
   assert.falsy(changing.node("counts():join(rows())").by_window)
end)

it("what cannot be told is refused", function()
   changing.is_refused("rows():left_outer_join(keyed)", "unmatched. Turn the events into rows")
   changing.is_refused("rows():left_outer_join(counts())", "would have no window")
   changing.is_refused("counts():join(keyed:tumbling('1h'):count():latest())", "different windows")
end)
