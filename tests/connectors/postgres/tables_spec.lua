-- Goal: a table is one stage, and one more for each of its times. Method: scripts.
local half = require "half"

local DB = 'local db = job:postgres { url = "postgres:///d" } '

it("a table that is asked for twice is kept once, under its name", function()
   local plan = half.plan(DB .. 'db:table("t"):updates():print() db:table("t"):updates():print()')
   assert.same({ 1, "t" }, { #plan.stages, plan.stages[1].node.name })
   assert.matches("has other columns",
      half.plan_refusal(DB .. 'db:table("t") db:table("t", { columns = { "a" } })'))
end)

it("a time in the wrong place, or none, is refused with the right place", function()
   for _, text in ipairs {
      'db:table("t"):values():event_time("at")', 'db:table("t"):tumbling("1h"):count()',
      'db:table("t"):join(db:table("u")):event_time("at")',
   } do
      assert.matches("straight after the table", half.plan_refusal(DB .. text))
   end
end)

it("a time reaches only its own readers, and an alert is warned of it", function()
   local alert = ":alert { when = function(row) return row.n > 1 end }:print()"
   local plan = half.plan(DB .. 'db:table("t"):event_time("at"):print() db:table("t")' .. alert)
   assert.is_nil(plan.outputs[2].node.input.event)
   assert.same({}, plan.notes)
   plan = half.plan(DB .. 'db:table("t"):event_time("at")' .. alert)
   assert.not_matches("table", table.concat(plan.unused))
   assert.matches("need not say when a row has changed", plan.notes[1])
end)

it("the steps that a table adds are labelled with its name", function()
   local labels = {}
   for i, operator in ipairs(half.plan(DB .. 'db:table("t"):event_time("at"):print()').operators) do
      labels[i] = operator.label
   end
   assert.matches("table at .*event_time for the table t at", table.concat(labels))
end)

it("the prompt says why a followed table has no rows", function()
   require("prompt_world").with(nil, function(enter)
      enter(DB)
      assert.matches("does not follow postgres.*past%(stream%)", enter 'db:table("t")')
      assert.matches("collect: .*replication slot", enter 'db:table("t"):collect()')
   end)
end)
