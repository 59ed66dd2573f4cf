-- Goal: a fake server answers as the network does. Method: calls of a session.
require "half"
local fake = require "tidemill.connectors.kit.fake"

it("a request is taken apart", function()
   local call = fake.open { http = function(r)
      return { json = { r.path, r.query.a, r.headers["x-b"] }, headers = { Next = 2 } }
   end }
   assert.same({ status = 200, body = '["/p","1 2","c"]', headers = { next = "2" } },
      call("http", { url = "http://h/p?a=1%202", headers = { "X-B: c" } }))
end)

it("a connection waits for whole lines, and sees its end", function()
   local has_ended
   local call = fake.open { tcp = function(connection)
      for line in connection:lines() do connection:write(line .. connection:read(2)) end
      has_ended = true
   end }
   local socket = call("connect", {})
   call("write", { socket = socket, bytes = "a" })
   assert.equal("", call("receive", { socket = socket }))
   call("write", { socket = socket, bytes = "b\r\ncde" })
   assert.equal("abcd", call("receive", { socket = socket }))
   call("reset", {})
   assert.is_true(has_ended)
   assert.is_nil((call("receive", { socket = socket })))
end)

it("a query gives rows or an error", function()
   local call = fake.open { query = function(r) return { { n = r.params[1] } }, r.params[2] end }
   assert.equal('{"n":7}\n', call("query", { params = "[7]" }))
   assert.same({ nil, "no" }, { call("query", { params = '[7,"no"]' }) })
end)
