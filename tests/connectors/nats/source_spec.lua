-- Goal: wrong options of job:nats are refused when the script loads. Method: scripts.
local half = require "half"

local SCRIPT = 'job:nats { url = "nats://h", stream = "S", %s }'

it("the message says what is wrong", function()
   for text, wanted in pairs {
      ['subject = "a.>.b"'] = "after >", ['metadata = true, format = "text"'] = "needs format",
      ['stream = "a.b"'] = "name of a stream", ['url = "http://h"'] = "nats://HOST",
      ['token = "plain"'] = "mill.secret",
   } do
      assert.matches(wanted, half.plan_refusal(SCRIPT:format(text)))
   end
end)
