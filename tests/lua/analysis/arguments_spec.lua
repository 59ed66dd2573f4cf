-- Goal: what a function does with an argument is found. Method: functions of each kind.
-- tests/operators/joins/sides_spec.lua has the uses of members.
-- luacheck: ignore 241 311 312 331
local half = require "half"
local arguments = require "tidemill.analysis.arguments"

local function helper(t) t.n = 1 end

it("a parameter is not used, only looked into, or used in any way", function()
   for wanted, list in pairs {
      none = { function() end, function(_, v) helper(v) end, function(_, v) return v, v end,
         function(_, v) return function() return v end end },
      members = { function(k, v) return k[1], k.x, k[v] end },
      any = { print, function(...) return ... end, function(k) return k end,
         function(k, v) return k, v end, function(k) k[1] = 1 end, function(k) helper(k) end,
         function(k) return { k } end, function(k, v) return v[k] end,
         function(k) return k .. "" end, function(k) if k then return 1 end end,
         function(k) return function() return function() return k end end end },
   } do
      for i, f in ipairs(list) do assert.equal(wanted, arguments.of(f, 1).use, wanted .. i) end
   end
end)

it("the fields are known if the function does nothing but read them", function()
   local function fields(text) return arguments.of(half.as_script("return " .. text), 1).fields end
   assert.same({ a = true, b = true }, fields "function(e) return e.a and e.b.c end")
   assert.same({}, fields "function(e) return true end")
   assert.same({}, fields "function() return true end")
   for _, text in ipairs {
      "function(e) return e end", "function(e) return e.a == e end", "function(e) e.a = 1 end",
      "function(e) return twice(e) end", "function(e) return e[side] end",
      "function(e) return function() return e.a end end", "function(...) return ... end",
      "function(e) e = e.a return e end",
   } do
      assert.is_nil(fields(text), text)
   end
end)
