-- Goal: the engine's parser finds each part of a URL, and Lua gets it under its name.
require "half"
local url = require "tidemill.api.url"

local function split(text, is_unescaped)
   local parts = url.split(text, is_unescaped)
   assert.equal(text:match("://(.*)"), parts.rest)
   parts.rest = nil
   return parts
end

it("a URL has its parts, and no others", function()
   assert.same({ scheme = "s", user = "me", password = "a:@b", host = "[::1]", port = "7",
      path = "/p@/", query = "q=/?@" }, split("s://me:a:@b@[::1]:7/p@/?q=/?@"))
   assert.same({ scheme = "s", host = "h" }, split("s://h"))
   assert.same({ scheme = "unix", host = "", path = "/a:b" }, split("unix:///a:b"))
   assert.same({ scheme = "s", user = "", password = "\0", host = "h", port = "", query = "" },
      split("s://:\0@h:?"))
   assert.same({}, split("h:80"))
end)

it("an @ in the query does not end a login", function()
   assert.same({ scheme = "s", user = "u", host = "h", query = "user=a@b" },
      split("s://u@h?user=a@b"))
end)

it("only an unescaped password may have a slash", function()
   assert.same({ scheme = "s", user = "u", password = "a/b", host = "h" },
      split("s://u:a/b@h", true))
   assert.same({ scheme = "s", host = "u", port = "a", path = "/b@h" }, split("s://u:a/b@h"))
end)

it("an endpoint is an IP address and a port", function()
   local function endpoint(text) return { url.endpoint(url.split("tcp://" .. text)) } end
   assert.same({ "127.0.0.1", 80 }, endpoint("localhost:80"))
   assert.same({ "::1", 0 }, endpoint("[::1]:0/path"))
   for _, text in ipairs { "name:80", "127.0.0.1", "127.0.0.1:x", "u@[::1]:80", "[::1]:80?" } do
      assert.is_nil(endpoint(text)[1], text)
   end
end)
