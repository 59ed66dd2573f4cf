-- Goal: a secret is a reference that can be joined with text, and only options that resolve it
-- accept it.
-- Method: each operation that a script may try.
local half = require "half"
local options = require "tidemill.api.options"
local secrets = require "tidemill.api.secrets"

describe("a secret", function()
   local secret = secrets.new("T")

   it("stays one when it is joined with text", function()
      assert.equal("a ${secret:T}1${secret:T}", secrets.text("a " .. secret .. 1 .. secret))
      assert.equal("a ${secret:T}", ("a %s"):format(secret))
      assert.error_matches(function() return secret .. nil end, "a secret and a nil value")
   end)

   it("cannot be read", function()
      assert.error_matches(function() return secret:upper() end, "cannot read a secret")
   end)

   it("has the name of an environment variable", function()
      for _, name in ipairs { "", "../a", "a}", "1a", 5 } do assert.is_nil(secrets.new(name)) end
   end)

   it("is the only password that a URL may have", function()
      for _, url in ipairs { secret, "https://me:" .. secret .. "@a", "http://a/b@c" } do
         assert.equal(tostring(url), options.check_value({ type = "url" }, url))
      end
      for _, url in ipairs { "https://me:word@a", "a:80", "ftp://a", "http://a b", 1 } do
         assert.is_nil(options.check_value({ type = "url" }, url))
      end
   end)

   it("is accepted only by options that resolve it", function()
      assert.equal("${secret:T}", options.check_value({ type = "secret" }, secret))
      assert.equal("plain", options.check_value({ type = "secret" }, "plain"))
      assert.is_nil(options.check_value({ type = "secret" }, {}))
      assert.is_nil(options.check_value({ type = "string" }, secret))
   end)
end)

it("the refusal of a URL does not show its password", function()
   for _, call in ipairs {
      "values:to_http { url = %q }", "job:http_stream { url = %q }", "job:listen(%q)",
      "job:socket_text_stream(%q, 0)", "values:to_redis { url = %q, key = 'k' }",
   } do
      for _, url in ipairs {
         "http://u:sesame@127.0.0.1/", "http://sesame@127.0.0.1/", "ftp://u:a/?@sesame@127.0.0.1",
         "u:sesame@127.0.0.1", "ftp://127.0.0.1/?password=sesame", "redis://u:/?sesame@127.0.0.1",
      } do
         local refusal = half.plan_refusal(call:format(url))
         assert.matches(call:match(":([%w_]+)") .. ": ", refusal)
         assert.not_matches("sesame", refusal)
      end
   end
   assert.matches('url = "http://***@127.0.0.1/"',
      half.plan_refusal('values:to_http { url = "http://u:sesame@127.0.0.1/" }'), 1, true)
end)
