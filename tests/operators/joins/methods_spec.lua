-- Goal: a join has no more state than it needs, and one name. Method: the stages of its plan.
local half = require "half"

local function plan(chain)
   return half.plan('local rows = values:key_by("k"):latest() ' .. chain .. ":updates():print()")
end

it("where_in counts the other stream's rows only if they may share a key", function()
   assert.equal(2, #plan('rows:where_in(rows, "a")').stages)
   assert.equal(3, #plan('rows:where_in(rows:map_keys("b"), "a")').stages)
end)

it("named gives the name to the stage, which messages call as the script does", function()
   local made = plan 'rows:where_not_in(rows, "a"):named("rest")'
   assert.equal('where_not_in "rest" at job.lua:1', made.operators[made.stages[2].operator].label)
end)
