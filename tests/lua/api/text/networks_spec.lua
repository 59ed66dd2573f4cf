-- Goal: the edges of mill.network, and its messages. tests/e2e/test_text_tools.py compares with
-- Python.
local half = require "half"
local network = require("tidemill.api.text.networks").new

it("the two families are apart", function()
   assert.is_true(network("0.0.0.0/0"):contains("255.255.255.255"))
   assert.is_false(network("0.0.0.0/0"):contains("::1"))
   assert.is_false(network("::/0"):contains("1.2.3.4"))
   assert.is_true(network("fe80::1"):contains("FE80::1%eth0"))
   assert.is_false(network({}):contains("::1"))
end)

it("a wrong network is named", function()
   for text, message in pairs {
      ["10.0.0.1/8"] = "is not the beginning of a network; write 10.0.0.0/8",
      ["10.0.0.0/33"] = "needs a number from 0 to 32 after the /",
      ["::/"] = "needs a number from 0 to 128 after the /",
      ["10/8"] = "is not a network such as 10.0.0.0/8 or 2001:db8::/32",
   } do
      assert.equal(("mill.network: %q %s"):format(text, message),
         half.failure(network, { "::1", text }))
   end
   assert.matches("must be in a list", half.failure(network, "::1", "::2"))
end)

it("the network of an address has a prefix for each family", function()
   local network_of = require("tidemill.api.text.networks").network_of
   assert.equal("192.0.2.0/24", network_of("192.0.2.7"))
   assert.equal("192.0.0.0/16", network_of("::ffff:192.0.2.7", 16, 128))
   assert.equal("fe80::/64", network_of("FE80::1%eth0", 16))
   assert.equal("::/0", network_of("::1", 0, 0))
   assert.is_nil(network_of("-"))
   assert.is_nil(network_of(""))
   assert.equal("mill.network_of: the prefix for IPv4 must be a whole number from 0 to 32, not 64",
      half.failure(network_of, "::1", 64))
   assert.matches("for IPv6 must be", half.failure(network_of, "::1", 8, 0.5))
   assert.matches("must be a string, not nil", half.failure(network_of))
end)

it("a table with other keys is no set of networks", function()
   local t = require("tidemill.api.tables").make({}, "a.csv", { key = "site", network = "net" })
   assert.matches("this one is read as t[{ site, address }]", half.failure(network, t), 1, true)
end)
