-- Goal: a test reaches no other machine by mistake. Method: requests that are never sent.
require "half"
local real = require "tidemill.connectors.kit.real"

it("this machine is allowed", function()
   for _, url in ipairs { "http://localhost:1/a@b", "http://u:p@127.0.0.1", "https://[::1]:2",
      "postgres:///db?host=/run/postgresql" } do
      assert.is_nil(real.refusal("query", { url = url }, {}))
   end
   assert.is_nil(real.refusal("connect", { host = "::1" }, {}))
end)

it("other hosts must be named", function()
   for _, url in ipairs { "http://db:1", "postgres://localhost:1,db/x", "postgres:///?host=db" } do
      assert.matches("would reach db;", real.refusal("query", { url = url }, {}))
      assert.is_nil(real.refusal("query", { url = url }, { "db" }))
   end
end)

it("the job must allow the network", function()
   assert.error_matches(function() real.open(false, {})("query", {}) end, "needs allow")
end)
