-- Goal: no bits become anything but a number, and no number is cut in silence.
-- Method: values at the limits.
require "half"
local s = {}
require("tidemill.values.packing").install(s)

it("each NaN is a number", function()
   for byte = 0xf0, 0xff do
      for _, format in ipairs { ">d", ">f" } do
         local v = s.unpack(format, string.char(255, byte, 128, 1, 2, 3, 4, 5))
         assert.is_true(type(v) == "number" and v ~= v)
      end
   end
end)

it("a position must be in the string", function()
   assert.same({ 98, 3 }, { s.unpack("B", "ab", -1) })
   for _, position in ipairs { 0, -3, 4, 1.5, 0 / 0, 1 / 0, {} } do
      assert.error_matches(function() s.unpack("", "ab", position) end, "#3")
   end
end)

it("an integer must fit", function()
   for format, v in pairs { b = 128, B = -1, i8 = 2 ^ 63, j = 2ULL ^ 63, i = 0.5, h = {} } do
      assert.error_matches(function() s.pack(format, v) end, "#2")
   end
end)
