-- Goal: with_previous refuses input that has no single earlier result, and keeps what it needs.
-- Method: plans, and the refusals of scripts.
local half = require "half"
local previous = require "tidemill.operators.trailing.previous"

local PAIRS = "values:event_time('t'):key_by('k')"
local HOURS = PAIRS .. ":tumbling('1h'):count()"

it("each refusal has a way on", function()
   for text, message in pairs {
      [PAIRS] = ":over { rows = 2 }:previous()",
      [PAIRS .. ":running():count()"] = "needs the results of tumbling() or sliding()",
      [PAIRS .. ":session('1m', { correct_for = '1h' }):count()"] = "and remove correct_for",
      [HOURS .. ":map_to_pair(function(k, v) return k, v end)"] = "drops these",
      [HOURS .. ":map_keys(function() return 1 end)"] = "after map_keys at",
      [HOURS .. ":union(" .. HOURS .. ")"] = ":by_window():sum():with_previous()",
      [PAIRS .. ":tumbling('1d', { zone = function() return 'UTC' end }):count()"
         .. ":map_keys(function() return 1 end):by_window():sum()"] = "before map_keys",
   } do
      local refusal = half.plan_refusal(text .. ":with_previous():print()")
      assert.truthy(refusal:find(message, 1, true), refusal)
   end
end)

it("a rebuild reaches back to the start of the earlier window", function()
   local stages = half.plan(HOURS .. ":with_previous('1d'):print()").stages
   assert.equal(25 * 3600000, previous.describe(stages[2].node).settings.memory_ms)
end)

it("a cluster refuses final results that may overtake each other", function()
   local JOINED = "job.cluster = {} " .. HOURS
      .. ":join(values:key_by('id'):latest(), { %s as = 'm' }):with_previous():print()"
   assert.matches("in a cluster, join at .* overtake each other",
      half.plan_refusal(JOINED:format("on = 'n',")))
   assert.truthy(half.last_node(JOINED:format("")))
end)
