-- Goal: texts are measured, cut and padded by their width on a terminal.
-- Method: texts with letters of one to four bytes.
require "half"
local columns = require "tidemill.tools.columns"

it("counts two columns for a wide character", function()
   for text, width in pairs { [""] = 0, abc = 3, ["café"] = 4, ["€█"] = 2, ["東京"] = 4,
      ["한"] = 2, ["Ａ，"] = 4, ["ｱ"] = 1, ["😀"] = 2, ["a\255"] = 2 } do
      assert.equal(width, columns.width_of(text), text)
   end
end)

it("cuts between two characters, and pads on either side", function()
   assert.equal("東..", columns.fit("東京都市", 5))
   assert.equal("東京", columns.fit("東京", 4))
   assert.equal("東  ", columns.pad("東", 4))
   assert.equal("  東", columns.pad("東", 4, true))
end)

it("finds the widths of rows of any length", function()
   assert.same({ 4, 1 }, columns.widths { { "東京" }, { "a", "b" } })
   assert.same({ 3 }, columns.widths({ { "abcdef" } }, 3))
end)
