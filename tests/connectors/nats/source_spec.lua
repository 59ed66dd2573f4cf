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

it("v2 cuts a message into lines if its format has one record in each", function()
   local function cuts(module, given)
      local job = half.load(('local job = require(%q).job("j") '
         .. 'job:nats { url = "nats://127.0.0.1", stream = "a", %s } return job')
         :format(module, given))
      return job.nodes[1].connector.options.lines
   end
   assert.is_true(cuts("tidemill.v2", 'format = "logfmt"'))
   assert.is_false(cuts("tidemill.v2", 'format = "logfmt", lines = false'))
   assert.is_false(cuts("tidemill.v2", 'format = "json"'))
   assert.is_false(cuts("tidemill", 'format = "logfmt"'))
end)
