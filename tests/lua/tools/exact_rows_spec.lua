-- Goal: a row keeps the digits that a Lua number would lose. Method: single rows.
require "half"
local decimals = require "tidemill.values.decimals"
local exact_rows = require "tidemill.tools.exact_rows"
local json = require("tidemill.values.records").json

it("a number that would be written in another way is a decimal", function()
   assert.equal("19.90", tostring(exact_rows.as_written "19.90"))
   local row = exact_rows.as_written '{"a":[1.5,1e3,0.10000000000000000001]}'
   assert.same({ 1.5, 1000 }, { row.a[1], row.a[2] })
   assert.is_true(decimals.is_one(row.a[3]))
end)

it("equal numbers are reduced to one form", function()
   local function reduced(row) return json.encode(require("tidemill.values.spelling")
      .plain(exact_rows.reduced(row))) end
   assert.equal("[19.9,20,100,0.10000000000000000001]",
      reduced "[19.90,20.00,100,0.1000000000000000000100]")
end)

it("a decimal is found at any depth", function()
   assert.is_true(exact_rows.has_decimal { 1, { a = decimals.make(1) } })
   assert.is_false(exact_rows.has_decimal { 1, { a = 1LL } })
end)
