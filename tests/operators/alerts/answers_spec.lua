-- Goal: the results of an alert's functions become the ms that C takes. Method: values at the
-- edges; durations.case has the messages.
require "half"
local answers = require "tidemill.operators.alerts.answers"

it("no duration is longer than forever, and none is rounded down", function()
   local read = answers.hold("alert")
   assert.same({ 2 ^ 53, 2 ^ 53, 1001, 0 },
      { read("forever"), read(math.huge), read(1000.1), read(0) })
   assert.same(0, answers.silent_after("alert")(math.huge))
end)

it("more texts than it remembers are still read", function()
   local read = answers.hold("alert")
   for n = 1, 10010 do assert.same(n * 1000, read(n .. "s")) end
end)

it("a time is read as event_time reads it", function()
   local read, ms = answers.since("alert", true), 1714564800000
   for _, time in ipairs { ms, ms / 1000, "2024-05-01T12:00:00Z", 1714564800000000001LL } do
      assert.same(ms, read(time))
   end
end)
