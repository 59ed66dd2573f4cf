-- Goal: a term is written as a user would write it, without secrets, and each of its hashes changes
-- with what that hash stands for. Method: terms made by hand.
require "half"
local term_text = require "tidemill.compile.term_text"
local terms = require "tidemill.compile.terms"

local constant, e = terms.constant, terms.symbol("e")
local a, b = terms.field(e, "a"), terms.field(e, "b")

local function op(sign, ...) return terms.make(sign, nil, { ... }) end

local function writer()
   return term_text.new(function() end, function(text) return text == "shown" end)
end

local function text(term) return writer():text(term) end
local function hash(term, way) return writer():hash(term, way or "whole") end

describe("the text", function()
   it("has the parentheses that it needs", function()
      assert.equal("e.a + e.b * 2", text(op("+", a, op("*", b, constant(2)))))
      assert.equal("(e.a + e.b) / 100", text(op("/", op("+", a, b), constant(100))))
      assert.equal("e.a - (e.b - 1)", text(op("-", a, op("-", b, constant(1)))))
   end)

   it("reads as Lua", function()
      assert.equal("e.a > 5", text(op("<", constant(5), a)))
      assert.equal('e["a b"]', text(terms.field(e, "a b")))
      assert.equal("e.a:sub(2)", text(op("call", terms.field(a, "sub"), a, constant(2))))
      assert.equal("{e.a, x = e.b}", text(terms.table { a, x = b }))
      assert.equal("mill.with(e, {x = e.b})", text(terms.table({ x = b }, e)))
      assert.equal("-e.a", text(terms.make("unary", "-", { a })))
      assert.equal("list(e.a)", text(op("list", a)))
      assert.equal("e.a or 0", text(terms.choice(a, a, constant(0))))
      assert.equal("e.a and e.b", text(terms.choice(a, b, a)))
      assert.equal("not e.a", text(terms.choice(a, terms.FALSE, terms.TRUE)))
      assert.equal("if e.a then 1 else 2", text(terms.choice(a, constant(1), constant(2))))
   end)

   it("has only the name of a captured string that is not public", function()
      assert.equal("token", text(constant("hidden", "token")))
      assert.equal('"shown"', text(constant("shown", "token")))
   end)

   it("is one short line of whole characters", function()
      assert.is_nil(text(constant("a\tb\nc")):find("%c"))
      for _, head in ipairs { "", "x" } do
         local cut = text(constant(head .. ("\195\164"):rep(200)))
         assert.is_true(#cut <= 100)
         assert.equal('"' .. head .. "...", (cut:gsub("\195\164", "")))
      end
   end)
end)

describe("the hash", function()
   it("goes by the order of operands only where that counts", function()
      for _, sign in ipairs { "+", "*", "==", "either" } do
         assert.equal(hash(op(sign, a, b)), hash(op(sign, b, a)), sign)
      end
      for _, sign in ipairs { "-", "/", "<", ".." } do
         assert.not_equal(hash(op(sign, a, b)), hash(op(sign, b, a)), sign)
      end
   end)

   it("goes by a captured value, not by its name or address", function()
      assert.equal(hash(constant({ x = 1 }, "t")), hash(constant({ x = 1 }, "u")))
      assert.not_equal(hash(constant({ x = 1 }, "t")), hash(constant({ x = 2 }, "t")))
   end)

   it("of the shape leaves constants out", function()
      local five, six = op("<", a, constant(5)), op("<=", a, constant(6))
      assert.not_equal(hash(five), hash(op("<", a, constant(6))))
      assert.equal(hash(five, "shape"), hash(six, "shape"))
      assert.not_equal(hash(five, "shape"), hash(op("<", b, constant(5)), "shape"))
   end)

   it("of its own part leaves out what earlier stages read", function()
      local function part(sign, read) return op(sign, terms.make("result", "sum", { read }), e) end
      assert.not_equal(hash(part("*", a)), hash(part("*", b)))
      assert.equal(hash(part("*", a), "own"), hash(part("*", b), "own"))
      assert.not_equal(hash(part("*", a), "own"), hash(part("/", a), "own"))
   end)
end)
