-- Goal: wrong options of to_nats are refused when the script loads. Method: scripts.
local half = require "half"

local SCRIPT = 'job:stdin():to_nats { url = "nats://h", stream = "S", %s }'

it("the message says what is wrong", function()
   for text, wanted in pairs {
      ['subject = "a.*"'] = "wildcard", ["subject = 1"] = "must be a string",
      ['subject = "a", format = "protobuf"'] = "together with message",
   } do
      assert.matches(wanted, half.plan_refusal(SCRIPT:format(text)))
   end
end)
