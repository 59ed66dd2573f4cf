-- Goal: one learns what holds a job, and where its records and its time go. Method: what a job
-- answers.
local half = require "half"
local engine = require "fake_engine"
local why = require "tidemill.tools.why"

local function operator(label, given)
   local o = { operator = label, name = "", ["in"] = 10, out = 10, filtered = 0, dead = 0,
      skipped = 0, late = 0, code = "compiled", why_not_compiled = "" }
   for name, value in pairs(given or {}) do o[name] = value end
   return o
end

local STATS = {
   operators = {
      operator("map at a.lua:1", { code = "interpreted", why_not_compiled = "a.lua:1: closures" }),
      operator("filter at a.lua:2", { out = 6, filtered = 3, dead = 1 }),
      operator("tumbling_count at a.lua:3", { out = 0, late = 2, name = "visits" }),
   },
   loops = {
      { steps = { "map at a.lua:1", "filter at a.lua:2" }, records = 10, ns = 900 },
      { steps = { "tumbling_count at a.lua:3" }, records = 10, ns = 100 },
   },
}
local ERRORS = { { operator = "filter at a.lua:2", reason = "no price", count = 1 } }
local EVENT = { event_time = "event_time", watermark = 1000, max_delay_ms = 0, limit_ms = 30000,
   holder = { name = "in/b", place = "waits", seen = 0, idle_ms = 0 } }

--- @return string what is printed, or the message
local function ask(answer, name)
   for field, value in pairs { paused = "", interval = 1000, scheduling_delay = 0,
      processing_delay = 10, unpublished = 0, event_times = {} } do
      if answer[field] == nil then answer[field] = value end
   end
   engine.answers = { by_verb = { why = answer, stats = STATS, errors = ERRORS } }
   local code, out = half.capture(why.main, { data = "d", operator = name })
   return code == 0 and out or code
end

after_each(function() engine.answers = {} end)

it("names who holds the time", function()
   local out = ask { event_times = { EVENT } }
   assert.matches("the job keeps up: batches take 10 ms of 1.0 s\n", out)
   assert.matches("\n   in/b holds it back: nothing has been read from it yet\n$", out)
end)

it("says what the watermark holds back or assumes", function()
   local out = ask { event_times = { { event_time = "event_time", watermark = 1000,
      max_delay_ms = 0, limit_ms = 2 ^ 53, moved_by = "clock", by_clock = 2000, ahead_records = 7,
      ahead_time = 9000, ahead_partition = "in/c", feed_ahead = 1,
      holder = { name = "in/b", place = "ended", seen = 1000, idle_ms = 5 } } } }
   for _, text in ipairs { 'idle = "forever" waits for it', "the clock moved it there",
      "the input is idle", "too far ahead to move it: 7", "the furthest is in in/c",
      "the whole feed is ahead" } do
      assert.matches(text, out, 1, true)
   end
end)

it("says that a job is behind, by what, or paused", function()
   assert.equal([[
the job takes no input: the disk is full
3 batches wait to be published, counted for each output
batches take 2.0 s, longer than the interval of 1.0 s: the job is behind by 5.0 s
   90 % of their time goes to map at a.lua:1 ... filter at a.lua:2, 900 ns per record
   it is not compiled: a.lua:1: closures
]], ask { paused = "the disk is full", unpublished = 3, scheduling_delay = 5000,
      processing_delay = 2000 })
end)

it("tells what becomes of an operator's records", function()
   assert.equal([[
filter at a.lua:2: 10 records came, 3 filtered, 1 failed, 6 went on
   its loop, map at a.lua:1 ... filter at a.lua:2, takes 900 ns per record; it runs compiled
   no price
]], ask({}, "filter"))
   assert.matches("10 records came, 2 late\n.*\nevent_time is at .*in/b holds it back",
      ask({ event_times = { EVENT } }, "visits"))
   assert.equal(1, ask({}, "nope"))
end)
