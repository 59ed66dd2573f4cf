-- Goal: only the script itself names a secret, and one without a value is noted.
-- tests/e2e/test_text_tools.py compares with Python.
local digests = require "tidemill.api.text.digests"
local half = require "half"
local secrets = require "tidemill.api.secrets"

it("a text that looks like a secret is only a text", function()
   local by_value = digests.hmac({}, os.getenv("PATH"))("a")
   assert.equal(by_value, digests.hmac({}, secrets.new("PATH"))("a"))
   assert.not_equal(by_value, digests.hmac({}, "${secret:PATH}")("a"))
   assert.matches("above the operator",
      half.failure(digests.hmac, { is_running = true }, secrets.new("PATH") .. "of a record"))
end)

it("a secret without a value signs only in tests", function()
   local spec, secret = {}, secrets.new("NOT_SET_ANYWHERE")
   assert.matches("has no value", half.failure(digests.hmac(spec, secret), "a"))
   assert.matches("has no value", spec.missing_secret)
   assert.equal(digests.hmac({}, "${secret:NOT_SET_ANYWHERE}")("a"),
      digests.hmac({ is_tested = true }, secret)("a"))
end)

it("a text beside the key is refused", function()
   assert.matches("takes only the key", half.failure(digests.hmac, {}, "key", "text"))
end)
