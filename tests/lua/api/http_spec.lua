-- Goal: each header is sent once and stays one line. Method: the settings that options give.
local half = require "half"
local http = require "tidemill.api.http"

local function settings(given)
   given.url = "http://127.0.0.1"
   return http.settings("x", given, { Accept = "a" })
end

it("a script's header replaces ours, however it is spelled", function()
   assert.same({
      ["http.url"] = "http://127.0.0.1", ["http.header.accept"] = "ACCEPT: 5",
      ["http.header.authorization"] = "Authorization: Bearer t",
   }, settings { token = "t", headers = { ACCEPT = 5 } })
end)

it("wrong options are refused", function()
   assert.matches("one line", half.failure(settings, { token = "a\r\nb: c" }))
   assert.matches("not the name of a header", half.failure(settings, { headers = { "A: b" } }))
   assert.matches("not both", half.failure(settings, { token = "a", user = "b" }))
   assert.matches("needs url", half.failure(http.settings, "x", {}, {}))
end)
