-- Goal: what commands print is aligned, and nothing in it acts on the terminal.
-- Method: what is written.
local half = require "half"
require "fake_engine"
local printing = require "tidemill.tools.printing"

local function written(f, ...)
   local _, out = half.capture(f, ...)
   return out
end

describe("printing", function()
   it("shows control characters", function()
      assert.equal("a\\x1B[m\\x07\\xC2\\x9B\tb\n", printing.visible("a\27[m\7\194\155\tb\n"))
      assert.equal("\\x00\n", written(printing.line, "\0"))
   end)

   it("aligns columns by what is shown", function()
      assert.equal("a       b\n\\x01    c\nlonger  d\n",
         written(printing.columns, { { "a", "b" }, { "\1", "c" }, { "longer", "d" } }))
   end)

   it("aligns columns with letters of several bytes, and with wide ones", function()
      assert.equal("café  a\n東京  b\nabc   c\n",
         written(printing.columns, { { "café", "a" }, { "東京", "b" }, { "abc", "c" } }))
   end)

   it("writes a value as JSON in a line", function()
      assert.equal('{"a":[1,"x"]}\n', written(printing.json, { a = { 1, "x" } }))
   end)

   it("shortens paths below the working directory", function()
      assert.equal("jobs/a.lua", printing.short_path("/real/./jobs/a.lua"))
      assert.equal("/other/a.lua", printing.short_path("/other/a.lua"))
   end)
end)
