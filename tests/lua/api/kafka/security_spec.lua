-- Goal: options of SASL and TLS that do not fit together are refused, with what is missing.
-- Method: one mistake at a time.
require "half"
local kafka = require "tidemill.api.kafka"

local function settings(text)
   local given = {}
   for name, value in text:gmatch("(%S+)=(%S+)") do given[name] = value end
   return kafka.settings("kafka", "consumer", { brokers = "127.0.0.1", options = given })
end

local SASL = "security.protocol=sasl_ssl "
local OAUTH = SASL .. "sasl.mechanisms=OAUTHBEARER "

describe("security options", function()
   for _, case in ipairs {
      { "security.protocol=tls", "security.protocol must be one of" },
      { "ssl.ca.location=ca.pem", "ssl.ca.location has no effect" },
      { "security.protocol=SSL sasl.password=a", "sasl.password has no effect" },
      { SASL, "sasl.mechanism must be one of" },
      { SASL .. "sasl.mechanisms=GSSAPI", "sasl.mechanism must be one of" },
      { SASL .. "sasl.mechanism=PLAIN sasl.username=a", "PLAIN needs sasl.password" },
      { SASL .. "sasl.mechanism=PLAIN sasl.oauthbearer.token=a", "token has no effect" },
      { OAUTH, "needs either" },
      { OAUTH .. "sasl.oauthbearer.token.endpoint.url=a", "must be a URL" },
      { OAUTH .. "sasl.oauthbearer.token.endpoint.url=http://a", "oauthbearer.client.id" },
      { "sasl.jaas.config=a", "write sasl.username" },
   } do
      it("are refused: " .. case[1], function()
         assert.error_matches(function() settings(case[1]) end, case[2], 1, true)
      end)
   end

   it("pass on only the mechanism that was checked", function()
      local made = settings(SASL .. "sasl.mechanism=plain sasl.mechanisms=GSSAPI "
         .. "sasl.username=a sasl.password=b")
      assert.equal("PLAIN", made["kafka.sasl.mechanism"])
      assert.is_nil(made["kafka.sasl.mechanisms"])
   end)
end)
