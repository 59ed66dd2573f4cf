-- Goal: needs unite and encode without losing a field. Method: single cases.
local needs = require "tidemill.values.needs"

it("a union covers both needs, and changes neither", function()
   local a = { x = { y = true }, z = {} }
   assert.equal("{x {w, y}, z}", needs.show(needs.unite(a, { x = { w = true }, z = true })))
   assert.equal("{x {y}, z {}}", needs.show(a))
   assert.is_true(needs.unite(a, { [2] = a }))
end)

it("what C cannot take is whole", function()
   local many = {}
   for i = 1, 64 do many["f" .. i] = true end
   assert.equal("\255\1\1\0\1x\0", needs.encode { [2] = { x = {} } })
   assert.equal("\1\1\0\0x", needs.encode { x = many })
   assert.equal("", needs.encode { [("x"):rep(256)] = true })
end)

it("a need whose names have multiplied is the whole value", function()
   local need = { x = true }
   assert.equal(need, needs.bounded(need))
   for _ = 1, 60 do need = { a = need, b = need } end
   assert.is_true(needs.bounded(need))
end)
