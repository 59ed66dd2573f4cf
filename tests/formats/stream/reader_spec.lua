local description = require "tidemill.compile.description"
local half = require "half"

local READ = 'job:file_stream("m", { format = "stream", holds = %q })'

it("a watermark is told, if the stream has a time", function()
   local events = description.of(half.plan(READ:format("records time") .. ":print()")).events
   assert.same({ 1, true }, { #events, events[1].is_told })
   assert.same({}, description.of(half.plan(READ:format("records") .. ":print()")).events)
end)

it("windows are refused without a time, and with_previous after calendar windows", function()
   assert.matches("event_time",
      half.plan_refusal(READ:format("pairs") .. ':tumbling("1s"):count()'))
   assert.matches("with_previous",
      half.plan_refusal(READ:format("pairs time calendar=day") .. ":with_previous():print()"))
end)

it("an alert on its windows is sent to the writer", function()
   local alert = READ:format("pairs time tumbling=1m") .. ":alert { when = next }:print()"
   assert.matches("put the alert there", table.concat(half.plan(alert).notes))
end)
