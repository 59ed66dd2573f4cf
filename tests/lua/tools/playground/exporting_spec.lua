-- Goal: export refuses before it reads any input. Method: an engine on which every path exists.
local half = require "half"
require "fake_engine"
local export = require("tidemill.tools.playground.exporting").export

it("a file is not replaced unasked, and a device never", function()
   assert.matches("write export", half.failure(export, 5, false, error))
   assert.matches("a.csv exists", half.failure(export, "a.csv", {}, error))
   assert.matches("not a regular file", half.failure(export, "/dev/zero", true, error))
end)
