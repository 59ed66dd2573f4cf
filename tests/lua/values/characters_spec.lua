-- Goal: no text is cut inside of a character, and only valid bytes pass for one.
-- Method: characters of each size, and the invalid forms of RFC 3629.
require "half"
local characters = require "tidemill.values.characters"

it("shortens a text between two characters", function()
   assert.equal("a東京", characters.shorten("a東京", 7))
   assert.equal("a東...", characters.shorten("a東京", 6))
   assert.equal("abc...", characters.shorten("abcd", 3))
   assert.equal("a", characters.head("a東京", 2))
end)

it("finds the character at a byte", function()
   for _, one in ipairs { "\0", "é", "東", "😀", "\244\143\191\191" } do
      assert.equal(one, characters.at("a" .. one .. "b", 2))
   end
   for _, bytes in ipairs { "\128", "\192\128", "\230\157", "\237\160\128", "\244\144\128\128" } do
      assert.is_nil(characters.at(bytes, 1))
   end
end)
