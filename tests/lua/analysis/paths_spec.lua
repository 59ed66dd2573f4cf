-- Goal: no field that a function may read is missed. Method: bodies of each kind.
local half = require "half"
local needs = require "tidemill.values.needs"
local paths = require "tidemill.analysis.paths"
local repeatable = require "tidemill.analysis.repeatable"

local HEAD = [[
   local function net(l) return l.p * l.q end
   local function sides(v) return v.a, v.b end
   local function second(_, b) return b.y end
   return function(v) ]]

local function need(body, result, has_key)
   local code = assert(repeatable.prove(half.as_script(HEAD .. body .. " end")), body)
   return needs.show(paths.need(code, 1, result, has_key))
end

it("reads are followed through locals, branches, constructors and helpers", function()
   for body, wanted in pairs {
      ["return 1"] = "{}", ["return v"] = "all", ["return v.a[v.k]"] = "{a, k}",
      ["return v.a == nil or not v.b"] = "{a {}, b {}}", ["return v.a == v.b"] = "{a, b}",
      ["return (v.a or v.b).x"] = "{a {x}, b {x}}", ["return net(v.a)"] = "{a {p, q}}",
      ["local _ = v.a.b"] = "{a {b {}}}", ["return tostring(v.a)"] = "{a}",
      ["return v.s:lower()"] = "{s}", ["return second(sides(v))"] = "{a, b}",
      ["local _, b = sides(v) return b.x"] = "{a {x}, b {x}}", ["return { sides(v) }"] = "{a, b}",
      ["local t = { u = v.a } return net(t.u)"] = "{a {p, q}}",
      ["local t = { u = v.a } return t[v.k].x"] = "{a, k}",
      ["local t = {} t[v.k] = v.a return t.u.x"] = "{a, k}",
      ["local t = {} local o = { t = t } t.u = v.a return o.t.u.x"] = "{a {x}}",
      ["while v.next do v = v.next end return v.x"] = "all",
      ["for _, x in pairs(v.a) do return x.y end"] = "{a}",
   } do
      assert.equal(wanted, need(body, true), body)
   end
end)

it("what is needed of a result is needed of its parts", function()
   assert.equal("{a {x}, b {}}", need("return { u = v.a, w = v.b }", { u = { x = true } }))
   assert.equal("{a, b {x}}", need("return v.a, v.b", { x = true }, true))
   assert.equal("{a, b}", need("return sides(v)", { x = true }, true))
end)
