-- Goal: functions that are only written in another way give the same term, and functions that
-- compute something else do not. Method: functions from texts, called with a symbol.
local half = require "half"
local records = require "tidemill.values.records"
local symbolic = require "tidemill.compile.symbolic"
local terms = require "tidemill.compile.terms"

local e = terms.symbol("e")
local a, b = terms.field(e, "a"), terms.field(e, "b")

--- The outcome of function(e, x) with this body, which may use what `head` declares.
local function outcome(body, head, x)
   local text = ("local with = ... %s return function(e, x) %s end"):format(head or "", body)
   return symbolic.call(half.as_script(text, records.with), e, x)
end

local function result(body, head) return outcome(body, head)[1] end

it("gives the first two results", function()
   local both = outcome("return e.a, e.b / 100")
   assert.equal(a, both[1])
   assert.equal(terms.make("/", nil, { b, terms.constant(100) }), both[2])
   assert.equal(terms.NIL, result(""))
end)

it("locals, helpers, captured numbers and checks leave no trace", function()
   local plain = result("return e.a / 100")
   for body, head in pairs {
      ["local cents = e.a -- a comment\n\n local euros = cents / 100 return euros"] = "",
      ["return e.a / rate"] = "local rate = 100",
      ["return e.a / (rates.euro * 10)"] = "local rates = { euro = 10, other = 3 }",
      ["return euros(e.a)"] = "local function euros(n) return n / 100 end",
      ["local t = { n = e.a, other = e.b } return t.n / 100"] = "",
      ["if not e.a then error('no a') end return e.a / 100"] = "",
      ["if is_on then return e.b end return e.a / 100"] = "local is_on = false",
   } do
      assert.equal(plain, result(body, head), body)
   end
end)

it("a branch is the same however it is written", function()
   local plain = result("if e.a > 5 then return e.a else return e.b end")
   assert.equal("choice", plain.op)
   assert.equal(plain, result("if not (e.a > 5) then return e.b end return e.a"))
   assert.equal(plain, result("local n = e.b if 5 < e.a then n = e.a end return n"))
end)

it("another computation is another term", function()
   local seen = {}
   for _, body in ipairs {
      "return e.a", "return e.b", "return -e.a", "return #e.a", "return e.a - 1", "return 1 - e.a",
      "return e.a - 1.5", "return e.a - -1", "return e.a % 1", "return e.a .. e.b",
      "return e.b .. e.a", "return e.a > 5", "return e.a >= 5", "return e.a < 5",
      "return e.a == 5", "return e.a ~= 5", "return e.a == '5'", "return e.a or 0",
      "return e.a and 0", "return e[e.a]", "return { e.a }", "return { a = e.a }",
      "return { a = e.a, n = 1 }", "return { a = e.a, n = 2 }", "return math.floor(e.a)",
      "return math.ceil(e.a)", "return e.a:lower()", "return e.a:sub(1, 2)", "return e.a:sub(1, 3)",
      "local _, n = e.a:find('x') return n", "return (e.a:find('x'))",
   } do
      local term = result(body)
      assert.is_nil(seen[term], body)
      seen[term] = body
   end
end)

it("a changed record has its new fields, and its others", function()
   for _, body in ipairs { "e.a = e.b return e", "return with(e, { a = e.b })" } do
      local record = result(body)
      assert.equal(b, terms.field(record, "a"), body)
      assert.equal(terms.field(e, "c"), terms.field(record, "c"), body)
   end
end)

it("a loop, or too many branches, gives a call of the function", function()
   for _, body in ipairs {
      "local n = 0 for i = 1, e.a do n = n + i end return n",
      "local n = 0 " .. ("if e[n] then n = n * 2 + 1 else n = n * 2 + 2 end "):rep(9) .. "return n",
   } do
      local term = result(body)
      assert.equal("call", term.op)
      assert.equal("function", type(term[1].value))
      assert.equal(e, term[2])
   end
end)

it("a function that calls itself comes to an end", function()
   assert.equal("+", result("return f(e)", "local function f(v) return 1 + f(v.next) end").op)
end)

it("what is emitted on any way is collected", function()
   local seen = {}
   local body = "if e.c then x(e.a, e.b) else x(e.b) end"
   for _, given in ipairs(outcome(body, "", symbolic.EMIT).emitted) do seen[given[1]] = given[2] end
   assert.equal(b, seen[a])
   assert.equal(terms.NIL, seen[b])
end)

it("writing the state is an effect, and reading it is none", function()
   local function effects(body) return outcome(body, "", terms.STATE).effects end
   assert.equal(effects(""), effects("return x:get()"))
   assert.not_equal(effects(""), effects("x:remove()"))
   assert.not_equal(effects("x:update(e.a)"), effects("x:update(e.b)"))
   assert.not_equal(effects("x.n = x.n + 1"), effects("x.n = x.n + 2"))
   assert.equal(effects("x.n = x.n + 1"), effects("local n = x.n x.n = n + 1"))
end)
