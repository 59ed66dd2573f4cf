-- Goal: only options can name a secret, and no position has one. Method: examples.
local credentials = require "tidemill.connectors.lua.credentials"
local secrets = require "tidemill.api.secrets"

local VALUES = { ["${secret:A}"] = "100%-sesame" }

it("resolves nested options in a copy", function()
   local o = credentials.as_references { headers = { key = "Key " .. secrets.new "A" } }
   assert.same({ headers = { key = "Key 100%-sesame" } }, credentials.resolve(o, VALUES))
   assert.same({ "${secret:A}" }, credentials.references(o))
end)

it("puts back only the secrets that it took out of a position", function()
   local hidden = credentials.hide('"100%-sesame ${secret:A}"', VALUES)
   assert.equal('"new ${secret:A}"', credentials.restore(hidden, function() return "new" end))
   assert.has_error(function() credentials.literal("x${secret:B}") end)
end)
