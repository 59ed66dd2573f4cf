-- Goal: utf8 does at its edges what the manual of Lua 5.3 says.
local half = require "half"
local utf8 = require "tidemill.api.text.utf8"

local TEXT = "aé潮🌊" -- characters begin at 1, 2, 4 and 7

it("len counts between positions, or finds the wrong byte", function()
   assert.equal(2, utf8.len(TEXT, 4))
   assert.equal(2, utf8.len(TEXT, 1, 2))
   assert.equal(0, utf8.len(TEXT, 11))
   for _, wrong in ipairs { "\128", "\192\128", "\224\128\128", "\244\144\128\128", "\230\189" } do
      assert.same({ nil, 3 }, { utf8.len("ab" .. wrong) })
   end
   assert.equal(1, utf8.len("\237\160\128"))
end)

it("offset goes both ways", function()
   assert.equal(11, utf8.offset(TEXT, 5))
   assert.is_nil(utf8.offset(TEXT, 6))
   assert.equal(7, utf8.offset(TEXT, -1))
   assert.is_nil(utf8.offset(TEXT, -5))
   assert.equal(4, utf8.offset(TEXT, 0, 6))
   assert.equal(2, utf8.offset(TEXT, -1, 4))
end)

it("codes and charpattern visit each character", function()
   local seen = {}
   for at, point in utf8.codes(TEXT) do seen[at] = point end
   assert.same({ 97, 0xe9, [4] = 0x6f6e, [7] = 0x1f30a }, seen)
   assert.equal(".....", (("\0" .. TEXT):gsub(utf8.charpattern, ".")))
end)

it("mistakes have the messages of Lua", function()
   local function walk(s) for _ in utf8.codes(s) do end end -- luacheck: ignore 542
   assert.matches("invalid UTF%-8 code", half.failure(walk, "a\128"))
   assert.equal("invalid UTF-8 code", half.failure(utf8.codepoint, TEXT, 3))
   assert.equal("initial position is a continuation byte", half.failure(utf8.offset, TEXT, 1, 3))
   assert.equal("bad argument #2 to 'char' (value out of range)", half.failure(utf8.char, 1, -1))
   assert.equal("bad argument #3 to 'codepoint' (out of range)",
      half.failure(utf8.codepoint, "", 1))
   assert.equal("bad argument #1 to 'len' (string expected, got nil)", half.failure(utf8.len))
end)
