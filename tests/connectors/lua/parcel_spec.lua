-- Goal: any bytes pass. Method: examples.
local parcel = require "tidemill.connectors.lua.parcel"

it("has the form of parcel.h", function()
   local long = ("\0\255"):rep(40000)
   assert.equal("\0\0\0\1a\0\0\0\0\0\0", parcel.pack { "a", false })
   assert.same({ long, "4503599627370497" }, parcel.unpack(parcel.pack { long, 2 ^ 52 + 1 }))
end)
