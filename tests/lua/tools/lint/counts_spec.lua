-- Goal: a scratch list that is read up to a count gets a warning if the count can exceed
-- what the call has filled. Method: a record runs alone, and after a longer one.
local v2 = require "refusals"

local HEAD = [[
local t = {}
local function fill(xs) for i = 1, #xs do t[i] = xs[i] end return #xs end
local function sum(n) local s = 0 for i = 1, n do s = s + (t[i] or 0) end return s end
local function join(n) return table.concat(t, ",", 1, n) end
local function f(e) ]]
local FILL = "for i = 1, e.n do t[i] = e.xs[i] end "
local LONG = { n = 3, m = 3, xs = { 7, 8, 9 }, ys = { 1, 1, 1 } }
local SHORT = { n = 1, m = 2, xs = { 5 }, ys = { 1, 1 } }

local function result_after(code, earlier)
   local f = assert(loadstring(code .. " return f"))()
   pcall(f, earlier)
   return select(2, pcall(f, SHORT))
end

for reads_more, bodies in pairs {
   [true] = {
      "fill(e.xs) return sum(e.m)", "fill(e.xs) return sum(#e.ys)", FILL .. "return sum(3)",
      FILL .. "return sum(math.max(e.n, 2))", FILL .. "return sum(e.n) + sum(e.m)",
      FILL .. "return sum(e.m or e.n)", FILL .. "return join(e.m)", "return sum(fill(e.xs) + 1)",
      FILL .. "local m = 0 for _ in ipairs(e.ys) do m = m + 1 end return sum(m)",
      "local n = 1 for i = 1, e.n do t[n] = e.xs[i] n = n + 1 end return sum(n)",
      "local n = 0 for i = 1, 3 do n = n + 1 if e.xs[i] then t[n] = e.xs[i] end end return sum(n)",
      "local n = 0 for i = 1, e.n do n = n + 1 t[n] = e.m end if n < 3 then n = 3 end return t[n]",
      "for i = 4 - e.n, e.m do t[i] = e.n end return sum(e.m)",
      "for i = 1, e.m, 4 - e.n do t[i] = e.n end return sum(e.m)",
      "local s = 0 for i = 1, e.m do t[i] = e.n s = s + (t[e.m] or 0) end return s",
      "for _, xs in ipairs { e.xs } do for i = 1, #xs do t[i] = xs[i] end return sum(e.m) end",
      "local xs = { unpack(e.xs) } for i = 1, #xs do t[i] = 1 end xs[#xs + 1] = 0 return sum(#xs)",
      "t[1] = e.n if e.n > 1 then t[2] = 1 end t[3] = e.n return sum(3)",
      "local r = { n = e.n } for i = 1, r.n do t[i] = 1 end r.n = e.m return sum(r.n)",
      "local n = e.n local function up() n = e.m end " .. FILL .. "up() return sum(n)",
      "local s = 0 for i = e.m, 1, -1 do t[i] = e.n s = s + sum(i) end return s",
   },
   [false] = {
      "local n = 1 for i = 1, e.n do t[n] = e.xs[i] n = n + 1 end return sum(n - 1)",
      "return sum(fill(e.xs)) + sum(fill(e.ys))",
      "for i = 1, math.min(e.n, 2) do t[i] = e.m end return sum(math.min(e.n, 2))",
      "fill(e.xs) return sum(#e.xs)", "return sum(fill(e.xs))", FILL .. "return join(e.n)",
      FILL .. "return sum(math.min(e.n, 2))", FILL .. "return sum(e.n - 1)",
      "for i = e.n, 1, -1 do t[i] = e.xs[i] end return sum(e.n)",
      "for i, x in ipairs(e.xs) do t[i] = x end return table.concat(t, ',', 1, #e.xs)",
      "local m = tonumber(e.n) or 0 for i = 1, m do t[i] = e.xs[i] end return sum(m)",
   },
} do
   for _, body in ipairs(bodies) do
      it(body, function()
         local code = HEAD .. body .. " end "
         assert.equal(reads_more, result_after(code, LONG) ~= result_after(code, SHORT))
         if not reads_more then return v2.passes(code .. "events:map(f)") end
         assert.matches("T103", v2.of(code .. "events:map(f)"))
      end)
   end
end
