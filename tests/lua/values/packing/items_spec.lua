-- Goal: formats are read as the manual of Lua 5.3 says.
-- Method: their sizes, and one mistake at a time.
require "half"
local s = {}
require("tidemill.values.packing").install(s)

it("options are aligned only after !", function()
   for format, size in pairs {
      [""] = 0, ["b d"] = 9, ["!b d"] = 16, ["!2 b i8"] = 10, ["!b c4"] = 5, ["!b Xi4 x"] = 5,
   } do
      assert.equal(size, s.packsize(format))
   end
end)

it("a wrong format is refused", function()
   for format, words in pairs {
      i17 = "out of limits", c = "missing size", h2 = "option '2'", X = "invalid next",
      ["!i3"] = "power of 2", z = "variable", c99999999999 = "16 MiB", [true] = "string expected",
   } do
      assert.error_matches(function() s.packsize(format) end, words)
   end
end)
