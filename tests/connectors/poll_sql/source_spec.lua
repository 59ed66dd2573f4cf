-- Goal: wrong options of job:poll_sql are refused when the script loads. Method: scripts.
local half = require "half"

local SCRIPT = 'job:poll_sql { query = "SELECT 1", cursor = "id", %s }'

it("the message says what is wrong", function()
   for text, wanted in pairs {
      [""] = "either the url", ['file = "a", key = 1'] = "list of columns",
      ['url = "postgres://me:word@h/d"'] = "mill.secret", ['url = "mysql://h"'] = "postgres://",
      ['url = "postgres://h/d", password = "word"'] = "mill.secret",
   } do
      assert.matches(wanted, half.plan_refusal(SCRIPT:format(text)))
   end
end)
