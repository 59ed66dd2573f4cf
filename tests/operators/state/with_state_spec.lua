-- Goal: the function gets key, value and state, and gives a record or a pair; its results wait
-- until the chunk is through. Method: the text of the loop.
local half = require "half"

local function has(text, ...)
   for _, wanted in ipairs { ... } do
      assert.truthy(text:find(wanted, 1, true), wanted .. "\nis not in\n" .. text)
   end
end

local STREAM = "values:map_to_pair(print):map_with_state(print%s):print()"

it("the function gets key, value and state, and gives a record", function()
   local text = half.loop(STREAM:format(""), 2)
   has(text, "local s = with_state(groups, i, last) ctl.op = 4 begin_results() ",
      "begin_results() local r = record_of(i) local v, v2, extra = f4(k, r, s)",
      "v = keep_result(v) end if save_state(i) then last = i end", "tee1_a[c] = v")
   assert.falsy(text:find("k, v = v, v2", 1, true))
end)

it("or a pair", function()
   has(half.loop(STREAM:format(", {gives = 'pairs'}"), 2), "k, v = v, v2")
end)

local PAIRS = "values:map_to_pair(print):"

it("a function that names wake_at has timers, and no timeout", function()
   local wakes = PAIRS .. "map_with_state(function(k, v, s) s:wake_at(1) end%s)"
   assert.is_true(half.last_node(wakes:format("")).has_timers)
   assert.is_false(half.last_node(PAIRS .. "map_with_state(print)").has_timers)
   assert.truthy(half.plan_refusal(wakes:format(", {timeout = '1s'}"))
      :find("cannot have both a timeout and a timer", 1, true))
end)
