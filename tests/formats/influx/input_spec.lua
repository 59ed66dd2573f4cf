-- Goal: precision is refused where it would have no effect.
-- Method: short scripts.
local half = require "half"

it("precision is for lines that come without a request", function()
   for source, words in pairs {
      ['listen("http://127.0.0.1:0", { format = "influx", precision = "s" })'] = "each request",
      ['stdin { precision = "s" }'] = 'an option of format = "influx"',
   } do
      assert.matches(words, half.refusal('local job = require("tidemill").job("test") job:'
         .. source .. ":print() return job"))
   end
end)
