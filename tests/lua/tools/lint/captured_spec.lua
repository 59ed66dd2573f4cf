-- Goal: v2 refuses state in a captured variable, and lets caches and scratch variables pass.
local v2 = require "refusals"
require "table.clear"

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
      "local s = t[e.k] if not s then s = { n = 0 } t[e.k] = s end s.n = s.n + 1",
      "if t[e.k] then return end t[e.k] = 1", "t[e.k] = 1", "t[#t + 1] = e.v",
      "local v = e.v if not t[e.k] or v > t[e.k] then t[e.k] = v end",
      "t[e.k] = t[e.k] or { n = 0 } t[e.k].n = t[e.k].n + 1", "t[e.k] = t[e.k] or {} f(t[e.k])",
      "if e.bad then x = true end f(x)", "if not x and e.bad then x = true end",
      "if e.bad and not x then x = true f(1) end f(x)", "if not x then x = true return end",
      "t.seen[e.k] = true", "table.insert(t, e.v)", "t[e.k] = t[e.k] or e.v", "x = x or f(e.v)",
      "t[e.k] = t[e.k] or f(e.v)", "if e.rate then x = e.rate end f(x)", "x = e.v",
      "if not t[e.k] then n = n + 1 t[e.k] = f(n) end", "if e.k ~= x then x, n = e.k, n + 1 end",
      "local k, v = f(e) t[k] = t[k] or f(v)", "t[1] = t[2] t[2] = e.v",
      "for k, v in pairs(e) do t[k] = v end f(t)",
      "rawset(t, e.k, (rawget(t, e.k) or 0) + 1)", "rawset(t, #t + 1, e.v)",
      "if not rawget(t, e.k) then rawset(t, e.k, true) end", "rawset(t, 'n', t.n + 1)",
      "if not rawget(t, e.k) then rawset(t, e.k, f(e.v)) end",
      "t[1] = e.a if e.bad then t[2] = 'bad' end f(table.concat(t))",
      "for i = 1, e.n do t[i] = e.v end f(table.concat(t, ','))",
      "for i, v in ipairs(e.list) do t[i] = v end f(#t)",
      "local m = 0 for w in f(e) do m = m + 1 t[m] = w end f(unpack(t))",
   } do
      v2.refuses(job(body), "add -- lint: ignore T103")
      v2.passes(job(body) .. " -- lint: ignore T103")
   end
end)

it("caches, setup on first use, and scratch variables pass", function()
   for _, body in ipairs {
      "if not t[e.k] then t[e.k] = f(e.k) end", "t[e.k] = t[e.k] or f(e.k)",
      "local v = t[e.k] if v == nil then v = f(e.k) t[e.k] = v end",
      "local v = t[e.k] if v then return v end v = f(e.k) t[e.k] = v do return v end",
      "local v = t[e.k] or f(e.k) t[e.k] = v", "if t[e.k] == nil then t[e.k] = f(e.k) == 1 end",
      "if not rawget(t, e.k) then rawset(t, e.k, f(e.k)) end",
      "local v = rawget(t, e.k) if v == nil then v = f(e.k) rawset(t, e.k, v) end",
      "t[e.k] = rawget(t, e.k) or f(e.k)", "rawset(t, e.k, t[e.k] or f(e.k))",
      "if t[e.k] then f(1) else t[e.k] = f(e.k) end",
      "local k = tostring(e) t[k] = t[k] or f(e)", "local k = ('%s'):format(e) t[k] = t[k] or f(e)",
      "if not t[e.k] then local a = {} table.insert(a, e.k) t[e.k] = a end",
      "if not t[e.k] then n = n + 1 if n > 99 then t, n = {}, 0 end t[e.k] = f(e.k) end",
      "x = x or f(1)", "if not x then x = true n = f(1) end",
      "if e.k ~= x then x, n = e.k, f(e.k) end", "t.a = e.v t.b = t.a f(t)", "x = e f(x)",
      "n = 0 for i = 1, 3 do n = n + i end", "scratch = e.v f(scratch)",
      "t[e.k] = t[e.k] or f(e.k) or false", "t[e.k] = t[e.k] or { name = f(e.k) }",
      "local key = e.a .. e.b if not t[key] then t[key] = f(e.a, e.b) end",
      "for w in f(e) do t[w] = t[w] or f(w) end",
      "local k = f(e) t[k] = t[k] or f(k)", "if not x then x = true f(1) end",
      "local u = t[e.a] if not u then u = {} t[e.a] = u end u[e.b] = u[e.b] or f(e.a, e.b)",
      "if not x then x = {} for i = 1, 9 do table.insert(x, i) end end",
      "for i = 1, e.n do t[i] = e.v end f(t)", "for i, v in ipairs(e.list) do t[i] = v end f(t)",
      "local m = 0 for w in f(e) do m = m + 1 t[m] = w end f(t, m)",
      "t[1] = e.a if e.bad then t[2] = 'bad' else t[2] = '' end f(table.concat(t))",
      "for i = 1, 3 do t[i] = e[i] end f(table.concat(t))",
      "for i = 1, e.n do t[i] = e.v end f(table.concat(t, ',', 1, e.n))",
      "table.clear(t) for i = 1, e.n do t[i] = e.v end f(table.concat(t))",
      "for i = 1, e.n do t[i] = e.v end for i = e.n + 1, #t do t[i] = nil end f(unpack(t))",
      "table.clear(t) table.insert(t, e.v) f(t)", "t = {} t[e.k] = e.v f(t)",
      "for k in pairs(t) do t[k] = nil end t[e.k] = 1 f(t)",
      "for i = #t, 1, -1 do t[i] = nil end t[#t + 1] = e.v f(t)",
   } do
      v2.passes(job(body))
   end
end)

it("a write may be the last call of a function", function()
   v2.refuses("local t = {} events:map(function() return table.remove(t) end)", "T103")
end)

it("a local copy of table.insert is known", function()
   v2.refuses("local t, add = {}, table.insert events:map(function(e) add(t, e.v) return #t end)",
      "T103")
end)

local HELPERS = [[
local function put(into, k, v) into[k] = v end
local function fill(into, e) into[1], into[2] = e.a, e.b end
local function wipe(list) for k in pairs(list) do list[k] = nil end end
local object = { n = 0, known = {}, parse = string.upper }
function object:count() self.n = self.n + 1 end
function object:lookup(k)
   if not self.known[k] then self.known[k] = self.parse(k) end
   return self.known[k]
end
function object:prepare() self.pattern = mill.regex("a") end
]]

it("state is refused, however the table is reached", function()
   for _, body in ipairs {
      "put(t, e.k, e.v) f(t)", "object:count()", "pcall(table.insert, t, e.v)",
      "for _, row in pairs(t) do row.n = row.n + 1 end", "table.sort(t) f(t[1]) t[1] = e.v",
      "table.move(t, 1, 2, 2)", "pcall(function() x = f(e.v) end)",
      "e.text:gsub('.', function(c) t[c] = true end)",
   } do
      v2.refuses(HELPERS .. job(body), "add -- lint: ignore T103")
   end
end)

it("caches and scratch tables pass, however they are reached", function()
   for _, body in ipairs {
      "f(object:lookup(e.k))", "if not object.pattern then object:prepare() end",
      "fill(t, e) f(table.concat(t))", "fill(t, e) table.sort(t) f(t[1])",
      "wipe(t) put(t, e.k, 1) f(t)", "local own = {} put(own, e.k, t) f(own)",
      "t = {} e.text:gsub('.', function(c) t[#t + 1] = c end) f(t)",
   } do
      v2.passes(HELPERS .. job(body))
   end
end)

it("a class that sets its own __index, and a cache behind __index, pass", function()
   v2.passes("local P = {} function P:new(o) self.__index = self return setmetatable(o, self) end "
      .. job("f(P:new { v = e.v })"))
   local function behind_index(fill)
      return "local c = 0 local m = setmetatable({}, { __index = function(m, k) " .. fill
         .. " m[k] = v return v end }) " .. job("f(m[e.k])")
   end
   v2.passes(behind_index("local v = k:upper()"))
   v2.refuses(behind_index("c = c + 1 local v = c"), "T103")
end)

it("a variable that functions share is judged as a whole", function()
   local helpers = "local at, x local function step() at = at + 1 end "
      .. "local function init() x = mill.regex('a') end "
   v2.passes(helpers .. "events:map(function() at = 0 step() return at end)")
   v2.passes(helpers .. "events:map(function() if not x then init() end return x end)")
   v2.refuses(helpers .. "events:map(function() step() return 1 end)", "T103")
   v2.refuses(helpers .. "events:filter(function(e) at = e.v return at end)"
      .. ":map(function() return at end)", "T103")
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
