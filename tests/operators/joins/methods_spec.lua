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

it("named also names the state that counts the keys", function()
   local counts = plan('rows:where_in(rows:map_keys("b")):named("x", { was = "y" })').stages[2].node
   assert.same({ "x.keys", "y.keys" }, { counts.name, counts.was })
end)

it("a cluster takes the joins of rows and of windows, and refuses those of a batch", function()
   local function plan_cluster(chain)
      return require("tidemill.compile.plan").make((half.load(([[local B = "127.0.0.1:1"
         local job = require("tidemill.v2").job("j", { cluster = { brokers = B } })
         local events = job:kafka { brokers = B, topics = "in", format = "json" }
            :event_time("t"):key_by("k")
         local rows, hours = events:latest(), events:tumbling("1h"):count()
         %s:to_kafka { brokers = B, topic = "out" }
         return job]]):format(chain))))
   end
   for _, chain in ipairs {
      'rows:full_outer_join(rows, { on = "a", as = "m" })', 'events:join(rows, { as = "m" })',
      'rows:where_in(events, "a")', "hours:where_not_in(hours)", "hours:join(hours)",
      "hours:cogroup(hours)", 'events:running { ttl = "1h" }:count():join(rows)',
   } do
      plan_cluster(chain)
   end
   assert.matches("within", half.failure(plan_cluster, "events:per_batch():join(events)"))
end)
