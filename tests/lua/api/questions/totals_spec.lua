-- Goal: an aggregate sees a pair as it was before the grouping. Method: the nodes' functions.
local prompt_world = require "prompt_world"
local aggregates = require "tidemill.api.aggregates"
local totals = require "tidemill.api.questions.totals"

it("a function gets the value and the pair's own key", function()
   local node = totals.summarize(prompt_world.stream():key_by("a"),
      { x = aggregates.sum(function(v, k) return v - k end) }, {}, {}).node.input
   local group, row = node.input.fn(2, 7)
   assert.same({ totals.ALL, 5 }, { group, node.parts[1].fn(row, group) })
end)
