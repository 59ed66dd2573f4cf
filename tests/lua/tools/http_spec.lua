-- Goal: --http means loopback unless it names another address. Method: examples.
require "half"
local http = require "tidemill.tools.http"

it("an address is read in each usual form", function()
   for _, text in ipairs { "80", ":80", "localhost:80", "127.0.0.1:80", "http://127.0.0.1:80/" } do
      assert.same({ address = "127.0.0.1", port = 80 }, http.address(text))
   end
   assert.same({ address = "::1", port = 0 }, http.address("[::1]:0"))
end)

it("anything else is refused", function()
   for _, text in ipairs { "", "job.lua", "127.0.0.1", "65536", "a.example:80", "::1:80" } do
      assert.matches("an IP address and a port", select(2, http.address(text)))
   end
   assert.matches("only the name", select(2, http.host("a.example:80")))
end)

it("a refusal does not show a password", function()
   assert.not_matches("sesame", select(2, http.address("http://u:sesame@127.0.0.1:80")))
   assert.not_matches("sesame", select(2, http.host("http://u:sesame@a.example")))
end)

it("a file of TLS is a path or a secret, and never the key itself", function()
   assert.equal("a b.pem", http.file("a b.pem"))
   assert.equal("${secret:tls_key}", http.file("secret:tls_key"))
   for _, text in ipairs { "", "secret:", "secret:a/b", "-----BEGIN sesame" } do
      assert.matches("as a path, or as secret:NAME", select(2, http.file(text)))
   end
end)

it("the options of TLS need each other", function()
   local function says(options)
      options.http_host = {}
      return http.contradiction(options)
   end
   assert.is_nil(says { http = http.address("https://127.0.0.1:1"), http_certificate = "a" })
   assert.equal("--http-certificate needs --http", says { http_certificate = "a" })
   assert.equal("--http-ca needs --http-certificate", says { http = {}, http_ca = "a" })
   assert.matches("https:// needs", says { http = http.address("https://127.0.0.1:1") })
end)
