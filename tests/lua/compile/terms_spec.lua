-- Goal: terms that mean the same are one table, and a field is read through tables, choices and
-- unions. Method: terms made by hand, compared by identity.
require "half"
local terms = require "tidemill.compile.terms"

local constant, field = terms.constant, terms.field
local a, b, c = terms.symbol("a"), terms.symbol("b"), terms.symbol("c")

it("equal terms are the same table, and others are not", function()
   local minus = terms.make("-", nil, { a, b })
   assert.equal(minus, terms.make("-", nil, { terms.symbol("a"), b }))
   assert.not_equal(minus, terms.make("-", nil, { b, a }))
   assert.not_equal(minus, terms.make("/", nil, { a, b }))
   assert.not_equal(field(a, "x"), field(a, "y"))
   assert.not_equal(a, terms.symbol("a", b))
end)

it("a constant is known by its type and all its digits", function()
   assert.equal(constant(5), constant(5, "limit"))
   assert.not_equal(constant(5), constant("5"))
   assert.not_equal(constant(0.1 + 0.2), constant(0.3))
   assert.not_equal(terms.NIL, constant("nil"))
   assert.not_equal(constant({}), constant({}))
end)

it("what is made of the state has state", function()
   assert.is_true(terms.make("+", nil, { a, field(terms.STATE, "n") }).has_state)
   assert.falsy(terms.make("+", nil, { a, field(b, "n") }).has_state)
end)

it("a choice needs two values, and an error is none", function()
   assert.equal(b, terms.choice(a, b, b))
   assert.equal(b, terms.choice(a, b, terms.FAILS))
   assert.equal(b, terms.choice(a, terms.FAILS, b))
   assert.not_equal(terms.choice(a, b, c), terms.choice(a, c, b))
end)

it("a field that is nil counts only in a table that extends another", function()
   assert.equal(terms.table { x = a }, terms.table { x = a, y = terms.NIL })
   assert.equal(b, terms.table({}, b))
   assert.equal(terms.NIL, field(terms.table({ y = terms.NIL }, b), "y"))
end)

it('the keys 1 and "1" make different tables', function()
   assert.not_equal(terms.table { [1] = b }, terms.table { ["1"] = b })
end)

it("a union has each stream once", function()
   assert.equal(a, terms.either { a, a })
   assert.equal(terms.either { a, b }, terms.either { a, b, a })
   assert.equal(terms.NIL, terms.either {})
end)

it("a field is read through tables, choices and unions", function()
   local first, second = terms.table { x = a, c }, terms.table({ x = b }, c)
   assert.equal(a, field(first, "x"))
   assert.equal(c, field(first, 1))
   assert.equal(terms.NIL, field(first, "y"))
   assert.equal(field(c, "y"), field(second, "y"))
   assert.equal(terms.choice(c, a, b), field(terms.choice(c, first, second), "x"))
   assert.equal(terms.either { a, b }, field(terms.either { first, second }, "x"))
end)

it("a captured table gives its values, unless a metatable may", function()
   assert.equal(constant(5), field(constant({ limit = 5 }), "limit"))
   assert.equal(terms.NIL, field(constant({}), "limit"))
   assert.equal("field", field(constant(setmetatable({}, { __index = error })), "limit").op)
end)

it("a table is split into its known keys and the rest", function()
   local keys = {}
   assert.equal(c, terms.split(terms.table({ x = a }, terms.table({ y = b }, c)), keys))
   assert.same({ x = true, y = true }, keys)
   keys = {}
   assert.falsy(terms.split(terms.choice(c, terms.table { x = a }, terms.table { z = a }), keys))
   assert.same({ x = true, z = true }, keys)
end)
