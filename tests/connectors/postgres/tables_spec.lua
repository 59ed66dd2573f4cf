-- Goal: a table is one stage, which takes its time before any reader. Method: scripts.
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
      'local t = db:table("t") t:print() t:event_time("at")',
      'db:table("t"):join(db:table("u")):event_time("at")',
   } do
      assert.matches("straight after the table", half.plan_refusal(DB .. text))
   end
end)
