-- Goal: to_email refuses what could not work, or would show a password. Method: scripts.
local half = require "half"

local SCRIPT = 'values:to_email { url = "smtp://h", from = "a@b", to = "c@d", %s }'

it("wrong options are refused", function()
   for text, wanted in pairs {
      ['url = "http://h"'] = "url must be",
      ['url = "smtp://u:p@h"'] = "a login goes into",
      ['url = "smtps://h", starttls = true'] = "starttls is for",
      ['to = "a@b, c@d"'] = "as a list",
      ["to = {}"] = "1 to 100",
      ['user = "u"'] = "both user and password",
      ['user = "u", password = "p"'] = "mill.secret",
      ['user = "u", password = mill.secret("P"), starttls = false'] = "needs encryption",
      ['hello = "a\\r\\nb"'] = "name of a host",
      ['zone = "Moon"'] = "not a time zone",
      ["subject = 1"] = "string or a function",
   } do
      assert.matches(wanted, half.plan_refusal(SCRIPT:format(text)))
   end
end)

it("another machine gets STARTTLS", function()
   assert.is_true(half.plan(SCRIPT:format("")).outputs[1].node.connector.options.starttls)
end)
