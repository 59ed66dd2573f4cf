-- Goal: exactly the calls whose results are discarded are found.
require "half"
local statements = require "tidemill.tools.attached.statements"

local function wrap(text) return statements.wrap(text, { f = true }, "w") end

it("wraps statements", function()
   assert.equal('w(f)() w(f) "a"\nx = 1 w(f)(f(1))', wrap 'f() f "a"\nx = 1 f(f(1))')
   assert.equal("if f() then w(f)() end", wrap "if f() then f() end")
end)

it("leaves all else", function()
   for _, text in ipairs { "f()", "x = f()", "do f():g() end", "do a.f() a:f() end", "f() end",
      "do return f() end", "function f() end", 'x = "f()" -- f()', "x = f", "f().a = 1" } do
      assert.equal(text, wrap(text))
   end
end)

it("knows a text that is one call", function()
   for text, is in pairs { ["f()"] = true, ['f "a"; '] = true, ["f(g(1)) -- x"] = true, f = false,
      ["f():g()"] = false, ["f(), 1"] = false, ["f(f())"] = false, [""] = false } do
      assert.equal(is, statements.is_only_call(text, "f"), text)
   end
end)
