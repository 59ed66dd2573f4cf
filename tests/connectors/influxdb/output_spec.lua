-- Goal: wrong options of to_influxdb are refused when the script loads. Method: scripts.
local half = require "half"

local SCRIPT = 'job:stdin():to_influxdb { url = "http://127.0.0.1", %s }'

it("the message says what is wrong", function()
   for text, wanted in pairs {
      [""] = "either a database", ['database = "a", bucket = "b"'] = "either a database",
      ['bucket = "b", tags = "a"'] = "need a measurement",
      ['bucket = "b", types = { a = "int" }'] = '"integer"',
      ['bucket = "b", measurement = "m", tags = { a = "b" }'] = "list of names",
   } do
      assert.matches(wanted, half.plan_refusal(SCRIPT:format(text)))
   end
end)
