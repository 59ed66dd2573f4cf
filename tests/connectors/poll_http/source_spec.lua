-- Goal: wrong options of job:poll_http are refused when the script loads. Method: scripts.
local half = require "half"

local SCRIPT = 'job:poll_http { url = "http://127.0.0.1", %s }'

it("the message says what is wrong", function()
   for text, wanted in pairs {
      ['cursor = "id"'] = "needs the query parameter", ['parameter = "a"'] = "needs cursor, next",
      ['cursor = "id", next = "a"'] = "only one of",
   } do
      assert.matches(wanted, half.plan_refusal(SCRIPT:format(text)))
   end
end)
