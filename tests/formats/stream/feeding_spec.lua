-- Goal: a cluster's refusal of a source names each stream that it needs, and what it holds.
local half = require "half"
local plan = require "tidemill.compile.plan"

--- @return for each advised stream, its last step and what it holds
local function advice(text)
   local job = half.load(([[local mill = require "tidemill.v2"
      local job = mill.job("j", { cluster = { brokers = "127.0.0.1:1" } })
      local events = job:file_stream("in", { format = "json" }):named("in")
      local shop = job:postgres { url = "postgres://127.0.0.1:1/shop" }
      %s return job]]):format(text))
   local found, topics = {}, {}
   for step, topic, read, holds in half.failure(plan.make, job)
      :gmatch('steps up to (%S+).-topic = "(.-)".-topics = "(.-)".-holds = "(.-)"') do
      assert.equal(topic, read)
      assert.is_nil(topics[topic])
      found[#found + 1], topics[topic] = step .. ": " .. holds, true
   end
   return found
end

it("leaves all steps to the cluster, if none gives a time", function()
   assert.same({ "file_stream: records" }, advice('events:key_by("k"):running():count():print()'))
end)

it("gives the feeder each event_time", function()
   assert.same({ "event_time: pairs time" }, advice('events:key_by("k"):event_time("t"):print()'))
   assert.same({ "event_time: records time", "event_time: records time", "file_stream: records" },
      advice('events:event_time("a"):print() events:event_time("b"):print() events:print()'))
end)

it("gives it each table, with or without a time", function()
   assert.same({ "table: pairs changes columns", "table: pairs time changes columns" },
      advice('shop:table("a"):print() shop:table("b"):event_time("t"):print()'))
end)
