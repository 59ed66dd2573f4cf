-- Goal: mill.format names what a format lacks.
-- Method: one mistake at a time.
require "half"
local mill = {}
require("tidemill.formats.lua.functions").add(mill)

it("a format needs a name, a frame and a function", function()
   for missing, words in pairs { name = "a name", frame = "frame must", decode = "a function" } do
      local given = { name = "m", frame = "line", decode = print }
      given[missing] = nil
      assert.error_matches(function() mill.format(given) end, words)
   end
end)
