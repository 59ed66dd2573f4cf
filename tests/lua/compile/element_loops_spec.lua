-- Goal: a loop is rewritten only if nothing can tell its element from a view.
-- Method: whether a function is replaced. tests/e2e/test_element_loops.py compares rows.
local element_loops = require "tidemill.compile.element_loops"
local half = require "half"

local function is_rewritten(body, before)
   local f = half.last_node(("%s values:map(function(e) local n %s return n end)")
      :format(before or "", body)).fn
   return element_loops.rewrite(f) ~= f
end

it("a loop that reads fields is rewritten", function()
   assert.is_true(is_rewritten "for _, x in ipairs(e.list) do n = x.a + x.b.c end")
   assert.is_true(is_rewritten "for i in ipairs(e.inner.list) do n = i end")
   assert.is_true(is_rewritten "for i, x in ipairs(e.list) do if x.a then return i, x.b end end")
end)

it("an element that may go elsewhere stays a view", function()
   for _, body in ipairs {
      "n = x", "return x", "print(x)", "n = x[n]", "x.a = 1", "x:f()", "x = x.a", "x = nil",
      "n = function() return x.a end", "n = x == e", "n = #x", "n = { x }", "n = n or x",
      "n = x .. ''", "n = e[x]", "return _, x",
   } do
      assert.is_false(is_rewritten(("for _, x in ipairs(e.list) do %s end"):format(body)), body)
   end
end)

it("only the library's ipairs of a field counts", function()
   local loop = "for _, x in %s do n = x.a end"
   for _, head in ipairs { "ipairs(e)", "pairs(e.list)", "ipairs(e.a or e.b)", "ipairs(e.a), 1" } do
      assert.is_false(is_rewritten(loop:format(head)), head)
   end
   assert.is_false(is_rewritten(loop:format "ipairs(e.list)", "ipairs = pairs"))
   assert.is_false(is_rewritten(loop:format "ipairs(\ne.list\n)"))
end)

it("a local function is followed, unless it is assigned", function()
   local helper = "local function f(r) for _, x in ipairs(r.list) do return x.a end end"
   assert.is_true(is_rewritten("n = f(e)", helper))
   assert.is_false(is_rewritten("n = f(e)", helper .. " f = f"))
   assert.is_false(is_rewritten("n = pcall(f, e)", helper))
end)
