-- Goal: queries and figures reach the host as documented. Method: a played host.
local half = require "half"
local played = require "played_host"

it("gives rows as tables or texts, and passes nil as NULL", function()
   local net, calls = played.net { query = '{"a":1}\n' }
   assert.equal(1, net.query { file = "f", sql = "s", params = { nil, false } }[1].a)
   assert.same({ '{"a":1}' }, net.query { file = "f", sql = "s", raw = true })
   assert.equal("[null,false]", calls.query[1].params)
end)

it("counts each warning, and logs one a minute", function()
   local now = 0
   local net, calls = played.net { now = function() now = now + 40000 return now end }
   for i = 1, 3 do net.warn("gaps", i) end
   assert.same({ "1", nil, "3" },
      { calls.figure[1].message, calls.figure[2].message, calls.figure[3].message })
   assert.matches("short name", half.failure(net.count, "a gap"))
   assert.matches("cannot take", half.failure(net.gauge, "a", 0 / 0))
end)

it("keeps the digits that a Lua number cannot hold", function()
   local LONG = "123456789012345678.25"
   local text = '{"a":' .. LONG .. ',"b":0.30000000000000004,"c":1.50,"d":[' .. LONG .. "]}"
   local net, calls = played.net { query = text }
   local sent = require("tidemill.connectors.lua.rows").read("+t\n" .. text)
   for _, row in ipairs { sent, net.query { file = "f", sql = "s" }[1] } do
      assert.same({ LONG, 0.1 + 0.2, 1.5, LONG },
         { tostring(row.a), row.b, row.c, tostring(row.d[1]) })
   end
   net.query { file = "f", sql = "s", params = { sent.a } }
   assert.same({ "s" .. LONG },
      require("tidemill.connectors.lua.sql").parameters(calls.query[2].params))
end)
