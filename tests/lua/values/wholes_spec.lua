-- Goal: wholes compute truly, and are 64-bit integers in all else.
-- Method: single calls. tests/e2e/test_large_numbers.py compares random ones with Python.
require "half"
local arithmetic = require "tidemill.values.arithmetic"
local decimal = require("tidemill.values.decimals").make
local integers = require "tidemill.values.integers"
local records = require "tidemill.values.records"
local wholes = require "tidemill.values.wholes"

local LITERAL = 1790123456789012481LL
local ID = integers.WHOLE(LITERAL)

it("a small result is a Lua number", function()
   assert.same({ 1, 9, 5 }, { ID % 10, -ID % 10, ID - (ID - 5) })
end)

it("an integer of C brings the rules of C", function()
   assert.is_true(ID * 16LL == LITERAL * 16 and ID / 1000000LL == 1790123456789)
   assert.is_true(bit.bor(ID, 0) * 16 == LITERAL * 16)
end)

it("other operands work as with a Lua number", function()
   local near = tonumber(LITERAL)
   assert.same({ near * 0.5, near * 1e30, near ^ 2, 1 / 0, 1 },
      { ID * 0.5, ID * 1e30, ID ^ 2, ID / 0, ID % "10" })
   assert.equal("1790123456789012481.5", tostring(ID + decimal "0.5"))
   assert.equal("number", type(ID * ID * ID * ID * ID))
   assert.error_matches(function() return ID + nil end, "arithmetic on a nil value")
end)

it("other programs get a plain integer", function()
   assert.equal(records.msgpack.encode { LITERAL }, records.msgpack.encode { ID })
end)

it("where all are wholes, they need no mark, and tonumber keeps the digits", function()
   finally(function() wholes.use_for_all(false) end)
   wholes.use_for_all(true)
   assert.equal(records.pack_request { LITERAL }, records.pack_request { ID })
   for _, text in ipairs { "1790123456789012481", "-89490200001234567891" } do
      assert.equal(text, tostring(arithmetic.tonumber(arithmetic.tonumber(" " .. text))))
   end
   assert.same({ 2 ^ 64, 1e30, 1 / 0 }, { arithmetic.tonumber "0x1p64",
      arithmetic.tonumber "1e30", arithmetic.tonumber "inf" })
end)
