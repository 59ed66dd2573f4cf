-- Goal: v2 refuses state in a captured variable, and lets caches and scratch variables pass.
local v2 = require "refusals"

local function job(body)
   return "local t, n, x = {}, 0 local function f(k) return k end events:map(function(e) " .. body
      .. " return 1 end)"
end

it("state is refused, unless a comment says that it is meant", function()
   for _, body in ipairs {
      "n = n + 1", "if e.bad then n = n + 1 end", "if e.v > n then n = e.v end",
      "t[e.k] = (t[e.k] or 0) + 1", "if t[e.k] then t[e.k] = t[e.k] + 1 else t[e.k] = 1 end",
      "if t[e.id] then return end t[e.id] = true", "local old = t[e.k] t[e.k] = e.v f(old)",
      "f(x and e.v - x or 0) x = e.v", "if x then f(x) end x = e.v", "t.sum = t.sum + e.v",
      "total = (total or 0) + 1", "string[e.k] = (string[e.k] or 0) + 1",
      "if t[e.k] ~= e.v then t[e.k] = e.v return end", "if x == e.v then return end x = e.v",
   } do
      v2.refuses(job(body), "add -- lint: ignore T103")
      v2.passes(job(body) .. " -- lint: ignore T103")
   end
end)

it("caches, setup on first use, and scratch variables pass", function()
   for _, body in ipairs {
      "if not t[e.k] then t[e.k] = f(e.k) end", "t[e.k] = t[e.k] or f(e.k)",
      "local v = t[e.k] if v == nil then v = f(e.k) t[e.k] = v end",
      "local v = t[e.k] if v then return v end v = f(e.k) t[e.k] = v",
      "local v = t[e.k] or f(e.k) t[e.k] = v", "if t[e.k] == nil then t[e.k] = f(e.k) == 1 end",
      "if t[e.k] then f(1) else t[e.k] = f(e.k) end",
      "if not t[e.k] then n = n + 1 if n > 99 then t, n = {}, 0 end t[e.k] = f(e.k) end",
      "x = x or f(1)", "if not x then x = true n = f(1) end",
      "if e.k ~= x then x, n = e.k, f(e.k) end", "t.a = e.v t.b = t.a + 1", "x = e f(x)",
      "n = 0 for i = 1, 3 do n = n + i end", "scratch = e.v f(scratch)",
   } do
      v2.passes(job(body))
   end
end)

it("functions that workers do not run pass", function()
   v2.passes("local n = 0 events:for_each_batch(function() n = n + 1 end) events")
   v2.passes("local n = 0 job:test('t', function() n = n + unknown end) events")
end)

it("a module is refused only if it was written for v2", function()
   local function modules(name)
      return { m = { path = "m.lua",
         text = ("require %q local n = 0 return function() n = n + 1 end"):format(name) } }
   end
   v2.refuses("events:map((require 'm'))", "m.lua:1: assigns", modules "tidemill.v2")
   assert.matches("^warns: m.lua:1", v2.of("events:map((require 'm'))", modules "tidemill"))
end)
