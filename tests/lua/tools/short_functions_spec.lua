-- Goal: the long form is the same program. Method: LuaJIT's bytecode of both.
local short_functions = require "tidemill.tools.short_functions"

for _, text in ipairs {
   "f(e -> e.ms > 5)", "f(e->e.a, |a, b| -> a + b, || -> 1)", "f = e -> e.a g = 1",
   "f = e -> not e.a and g(e, 1) or { 1, 2 } local x = 1", "f = a -> b -> a .. b; g()",
   "f(e -> do return e.a, e.b end)", "if x then f = e -> e[1] else f = e -> e() end",
   "f = e -> function() return e end return f", "f = e -> e -- comment\n.a", "f = |...| -> ... g()",
   "t = { a = e -> e 'x', b = 2 }", "return e -> e",
} do
   it(text:gsub("\n", " "), function()
      local long = short_functions.expand(text)
      assert.falsy(long:find("->", 1, true), long)
      assert.equal(string.dump(assert(load(text)), "sd"), string.dump(assert(load(long)), "sd"))
   end)
end

it("an arrow in a string or a comment stays", function()
   assert.equal("x = 'a -> b' --> c", short_functions.expand "x = 'a -> b' --> c")
end)
