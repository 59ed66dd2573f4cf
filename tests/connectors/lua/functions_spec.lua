-- Goal: a script's mistake in mill.connector names its line. Method: an example.
local half = require "half"

it("refuses a connector that does nothing", function()
   assert.matches(":2: mill.connector: needs read",
      half.refusal('local mill = require "tidemill"\nmill.connector { name = "c" }'))
end)
