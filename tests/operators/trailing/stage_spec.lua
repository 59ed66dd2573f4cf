-- Goal: the stage tells C its window, and has a loop for values only if it needs one. Method: plans
-- and the text of their loops.
local half = require "half"
local stage = require "tidemill.operators.trailing.stage"

---@param text string
---@return table plan
local function plan_of(text)
   return half.plan("values:event_time('t'):key_by('k')" .. text .. ":print()")
end

it("a plain count calls no function", function()
   assert.equal(2, #plan_of(":over('1h'):count()").segments)
   assert.equal(3, #plan_of(":over('1h'):count('failed')").segments)
end)

it("the engine gets previous as last, with a bit for each", function()
   local node = plan_of(":over { rows = 3 }:summarize { a = mill.last(), b = mill.previous() }")
      .stages[1].node
   local described = stage.describe(node)
   assert.same({ "last", 2 }, { described.summary[2].kind, described.settings.previous_parts })
end)

it("ewma keeps a key for 64 half-lives", function()
   local settings = stage.describe(plan_of(":ewma('1s')").stages[1].node).settings
   assert.same({ 1000, 64000 }, { settings.half_life_ms, settings.size_ms })
end)
