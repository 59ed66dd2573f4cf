-- Goal: text stays text in a request, and a bad status raises. Method: a played host.
local half = require "half"
local played = require "played_host"

local URL, GONE = "http://127.0.0.1/?a=1", { status = 404, body = "no\nsuch\n", headers = {} }

it("escapes the query, keeps all digits, and encodes the login", function()
   local net, calls = played.net { http = GONE }
   net.http { url = URL, query = { b = "&=", c = 2 ^ 53 - 1 }, user = "u", password = "p",
      json = { 1 }, accept = { 404 } }
   assert.same({ url = URL .. "&b=%26%3D&c=9007199254740991", method = "POST", body = "[1]",
      headers = { "Authorization: Basic dTpw", "Content-Type: application/json" }, timeout = 30000,
   }, calls.http[1])
end)

it("raises for a status, and for a line end in the request's head", function()
   local net, calls = played.net { http = GONE }
   assert.equal("HTTP status 404: no such", half.failure(net.http, { url = URL }))
   assert.matches("one line", half.failure(net.http, { url = URL, token = "a\r\nB: c" }))
   assert.matches("no blanks", half.failure(net.http, { url = URL .. "\n" }))
   assert.matches("a word", half.failure(net.http, { url = URL, method = "GET /\n" }))
   assert.equal(1, #calls)
end)

it("refuses null in a query, and rows that would be JSON twice", function()
   local net, null = played.net { http = GONE }, require("tidemill.values.marks").null
   assert.matches("mill.null", half.failure(net.http, { url = URL, query = { page = null } }))
   local s = played.open({
      send = function(_, rows, _, own) own.http { url = URL, json = { rows = rows } } end,
   }, { http = GONE })
   assert.matches("JSON text already", (select(2, s:send({ '{"a":1}' }, { prefix = "p" }))))
end)
