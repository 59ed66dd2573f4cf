-- Goal: following calls ends soon, whatever the code. effects_spec.lua has what is found.
local half = require "half"
local frames = require "tidemill.analysis.frames"

local function count(text) return #frames.of(half.as_script(text)) end

it("each call has a frame, and a recursion shares one", function()
   assert.equal(3, count "local function g() end return function() g() g() end")
   assert.equal(1, count "local function g(...) return g({}, ...) end return g")
end)

it("a tree of calls that doubles at each level gets few frames", function()
   local lines = { "local function f0(t) t.n = 1 return t.next end" }
   for i = 1, 40 do
      lines[i + 1] = ("local function f%d(t) return f%d(f%d(t)) end"):format(i, i - 1, i - 1)
   end
   assert.is_true(count(table.concat(lines, " ") .. " return f40") < 2000)
end)

it("too much code, or too many tables in one place, give an incomplete answer", function()
   local function is_complete(text) return select(2, frames.of(half.as_script(text))) end
   local function calls(n)
      return "local all = { " .. ("function(t) t.a, t.b, t.c, t.d = 1, 2, 3, 4 end, "):rep(n)
         .. "} return function(e) all[e.k](e) end"
   end
   assert.is_true(is_complete(calls(50)))
   assert.is_false(is_complete(calls(900)))
   assert.is_false(is_complete("return function(e) local t " .. ("if e then t = {} end "):rep(40)
      .. "t.n = 1 end"))
end)
