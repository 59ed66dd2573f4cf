-- Goal: the cases of a term are all that it can be. Method: terms that are made by hand.
require "half"
local shapes = require "tidemill.compile.columns.shapes"
local terms = require "tidemill.compile.terms"

local a, b = terms.symbol("a"), terms.symbol("b")

it("a field of a chosen record is that of each candidate", function()
   local last = terms.make("result", "last", { terms.either { terms.table { at = a }, b } })
   assert.same({ a, terms.field(b, "at") }, shapes.cases(terms.field(last, "at")))
end)

it("an object gives its parts by name", function()
   assert.same({ { b, a }, "object" },
      { shapes.parts_of(terms.table { x = a, y = b }, { "y", "x" }) })
end)
