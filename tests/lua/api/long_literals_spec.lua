-- Goal: each whole number that Lua cannot hold is found, with what to write, and nothing else is.
-- Method: small texts.
require "half"
local long_literals = require "tidemill.api.long_literals"

local function found(text)
   local list = {}
   for i, one in ipairs(long_literals.find(text)) do
      list[i] = one.line .. " " .. one.text:match("write (%S+)")
   end
   return table.concat(list, ", ")
end

it("a number that loses digits gets the suffix that holds it", function()
   assert.equal("1 9007199254740993LL", found "x = 9007199254740993")
   assert.equal("1 9223372036854775807LL", found "x=-9223372036854775807")
   assert.equal("1 18446744073709551615ULL", found "t[18446744073709551615] = 1")
   assert.equal("1 0x20000000000001LL", found "x = 0x20000000000001")
   assert.equal("1 0xffffffffffffffffULL", found "x = 0xffffffffffffffff")
   assert.equal('1 mill.number("123456789012345678901"),', found "x = 123456789012345678901")
   assert.equal("2 9007199254740993LL, 4 9007199254740995LL",
      found "--[[\n]] x = 'a'..9007199254740993\n\ny = {9007199254740995}")
end)

it("an id that is a double by chance is found, and a round number is not", function()
   assert.equal("1 1790123456789012480LL", found "x = 1790123456789012480")
   assert.equal("", found "x = { 1000000000000000000, 9223372036854775808, 18446744073709551616 }")
end)

it("what keeps its digits, or is no whole number, is left alone", function()
   for _, text in ipairs {
      "9007199254740992", "9007199254740993LL", "9007199254740993ull", "9007199254740993.0",
      "0.9007199254740993", ".90071992547409931", "9007199254740993e2", "a9007199254740993",
      "'9007199254740993'", '"\\" 9007199254740993"', "[=[ ]] 9007199254740993 ]=]",
      "1 -- 9007199254740993", "00000000000000000000001", "0x1fffffffffffff",
   } do
      assert.equal("", found("x = " .. text), text)
   end
end)
