-- Goal: the options that Python's struct lacks give the bytes of Lua 5.3, and stay in the string.
-- Method: bytes written by hand, and each of their beginnings.
require "half"
local s = {}
require("tidemill.values.packing").install(s)

it("strings and odd sizes go both ways", function()
   local format = ">s2 z c3 i3 <i9 !4 I4"
   local bytes = "\0\2abc\0d\0\0\255\255\254\253" .. ("\255"):rep(8) .. "\0\0\0\7\0\0\0"
   assert.equal(bytes, s.pack(format, "ab", "c", "d", -2, -3, 7))
   assert.same({ "ab", "c", "d\0\0", -2, -3, 7, 29 }, { s.unpack(format, bytes) })
   for size = 0, #bytes - 1 do
      assert.error_matches(function() s.unpack(format, bytes:sub(1, size)) end, "#2 to 'unpack'")
   end
   assert.error_matches(function() s.unpack("s8", ("\255"):rep(9)) end, "too short")
   assert.error_matches(function() s.unpack("I9", ("\1"):rep(9)) end, "does not fit")
end)

it("a string that does not fit is refused", function()
   for format, words in pairs { c1 = "longer", z = "zeros", s1 = "does not fit" } do
      assert.error_matches(function() s.pack(format, ("\0"):rep(256)) end, words)
   end
end)

it("a format may have more values than a function has variables", function()
   for _, count in ipairs { 100, 101, 2000 } do
      local format, bytes = ("H"):rep(count), ("ab"):rep(count)
      assert.equal(bytes, s.pack(format, s.unpack(format, bytes)))
   end
end)
