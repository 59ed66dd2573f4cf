-- Goal: any bytes pass. Method: examples.
local tuple = require "tidemill.connectors.lua.tuple"

it("has the form of tuple.h", function()
   local long = ("\0\255"):rep(40000)
   assert.equal("\0\0\0\1a\0\0\0\0\0\0", tuple.pack { "a", false })
   assert.same({ long, "4503599627370497" }, tuple.unpack(tuple.pack { long, 2 ^ 52 + 1 }))
end)
