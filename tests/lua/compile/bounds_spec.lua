-- Goal: each state tells the engine what bounds it, also one that only follows another.
-- Method: the settings of the last state of small jobs.
local half = require "half"
local description = require "tidemill.compile.description"

local PAIRS, DAY = 'values:event_time("at"):key_by("id")', 24 * 3600 * 1000

local function bound(text)
   local last
   for _, stage in ipairs(description.of(half.plan(text .. ":print()", nil, 2)).stages) do
      last = stage.has_state and stage.settings or last
   end
   return { last.bound_ms or false, last.bound_option }, last.bound_advice
end

it("a state has the limit that its option gives", function()
   assert.same({ false, "ttl" }, (bound(PAIRS .. ":running():count()")))
   assert.same({ 30 * DAY, "ttl" }, (bound(PAIRS .. ':running { ttl = "30d" }:count()')))
   assert.matches("set the option ttl, if old rows", (select(2, bound(PAIRS .. ":latest()"))))
end)

it("a window is its own limit, unless it is corrected or filled for ever", function()
   local function of(options)
      return (bound(PAIRS .. ':tumbling("1d", ' .. options .. "):count()"))
   end
   assert.same({ 3 * DAY, "correct_for" }, of '{ correct_for = "2d" }')
   assert.same({ false, "correct_for" }, of '{ correct_for = "forever" }')
   assert.same({ 5 * DAY, "fill_for" }, of '{ fill = 0, fill_for = "4d" }')
   assert.same({ false, "fill_for" }, of "{ fill = 0 }")
end)

it("a state of changing rows has the widest limit of its inputs", function()
   local function join(left, right)
      return bound(("%s:latest { ttl = %q }:join(%s:latest { ttl = %q }:named('right'))")
         :format(PAIRS, left, PAIRS, right))
   end
   assert.same({ 7 * DAY, "ttl" }, (join("7d", "1d")))
   assert.same({ 7 * DAY, "ttl" }, (join("1d", "7d")))
   local limit, advice = join("7d", "forever")
   assert.same({ false, "ttl" }, limit)
   assert.matches('^it follows latest "right" at .*; there, set the option ttl, if ', advice)
end)
