-- Goal: the overview names each instance that is silent or in trouble, and claims nothing of shards
-- that have not answered. Method: overviews as the engine sends them.
local half = require "half"
local engine = require "fake_engine"
local overview = require "tidemill.tools.overview"

local function instance(name, seen, troubles)
   return { instance = name, state = "answers", shards = { 0 }, age = 20, records = 5, lag = 1,
      why = { paused = "", processing_delay = 3, troubles = troubles or {}, event_times = {
         { watermark = seen - 1, own_holder = { name = "in-" .. seen, seen = seen } } } } }
end

describe("the overview", function()
   it("names instances that are silent or in trouble", function()
      local _, out = half.capture(overview.print_instances, {
         cluster = "c", instance = "a", missing = { 2, 3 }, why_missing = "d does not answer",
         totals = { records = 10, lag = 2 },
         instances = { instance("a", 5),
            instance("b", 5, { { kind = "lookup_down", operator = "lookup", reason = "\27down" } }),
            { instance = "d", state = "silent", shards = { 2, 3 }, age = 9000 } } })
      assert.matches("10 records, lag 2\n2 of 16 shards are missing here: d does not answer\n", out)
      assert.matches("\na %(here%) +runs .*\nb +in trouble .*\nd +silent +2 [- ]+9.0 s\n", out)
      assert.matches("\nb: lookup: \\x1Bdown\n", out)
   end)

   it("lets why name the brokers when an instance is behind", function()
      engine.answers = { ask = { { instance = "a", paused = "", unpublished = 0, interval = 1000,
         processing_delay = 3600, scheduling_delay = 0, event_times = {}, batches = 2,
         loops = { { steps = { "map" }, records = 10, ns = 1e6 } } } } }
      local ask = stub(overview, "ask", function() return engine.answers.ask[1] end)
      local _, out = half.capture(require("tidemill.tools.why").main, { data = "d" })
      ask:revert()
      assert.matches("waits for the brokers\n   its operators take 5 ms a batch", out)
   end)

   it("blames a partition only if all shards have answered", function()
      local cluster = { missing = { 3 }, instances = { instance("a", 9), instance("b", 5) } }
      local e = { watermark = 8, holder = { name = "shard 3" } }
      overview.widen_event_time(cluster, 1, e)
      assert.same({ 4, "shard 3" }, { e.watermark, e.holder.name })
      cluster.missing = {}
      overview.widen_event_time(cluster, 1, e)
      assert.equal("in-5, on b,", e.holder.name)
   end)
end)
