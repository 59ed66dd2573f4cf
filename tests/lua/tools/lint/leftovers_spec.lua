-- Goal: what a short record leaves in a captured list never reaches a row in silence.
local v2 = require "refusals"
require "table.clear"

local function job(body)
   return "local t, n, x = {}, 0 local function f(k) return k end events:map(function(e) " .. body
      .. " return 1 end)"
end

local SPLIT = "local cells, THIRD, AT = {}, 3, { name = 3 } local function split(line) \z
   local m = 0 for w in line:gmatch('%S+') do m = m + 1 cells[m] = w end return m end \z
   local join = table.concat local function wipe(d) table.clear(d) end "
local FILL = "for i = 1, e.n do t[i] = e.v end "

for _, body in ipairs {
   "for i = 1, e.n do t[i] = e.v end f(t[2])", "for i, v in ipairs(e) do t[i] = v end f(t[1])",
   "split(e) f(cells[3])", "split(e) f(table.concat(cells))", "f(cells[split(e) and 3])",
   "for i = 1, split(e) do f(cells[i]) end f(cells[THIRD])",
   "for i = 1, split(e) do f(cells[i]) end f(cells[AT.name])",
   "for i = 1, e.n do t[i] = e.v end for i = 1, 3 do f(t[i]) end",
   "for i = 1, e.n do t[i] = e.v end f(unpack(t, 1, 3))",
   "for i = 1, e.n do t[i] = e.v end f(table.concat(t, ',', 1, 3))",
   "for i = 1, 3 do if e[i] then t[i] = e[i] end end f(table.concat(t))",
   "for i, k in ipairs(AT) do if e[k] then t[i] = e[k] end end f(table.concat(t))",
   "for i = 1, 3 do t[i] = e[i] if e.last == i then break end end f(table.concat(t))",
   "local m = 0 for _ in f(e) do m = m + 1 end for i = 1, m do t[i] = e.v end f(#t)",
   FILL .. "f(mill.json.encode(t))", FILL .. "do return { tags = t } end", FILL .. "join(f(t))",
   FILL .. "table.sort(t) f(join(t, ',', 1, e.n))", FILL .. "local i = 1 while t[i] do i=i+1 end",
   "if e.bad then wipe(t) end " .. FILL .. "f(t[2])",
   "for i = 1, 2 do t[i] = 0 end " .. FILL .. "f(t[3])",
   FILL .. "for i = 1, #e.tags do f(t[i]) end", FILL .. "for i = 1, e.n + 1 do f(t[i]) end",
   "split(e.line) for i = 1, e.n do f(cells[i]) end",
   "for i = 1, e.n do if e[i] then t[i] = e[i] end end for i = 1, e.n do f(t[i]) end",
   "local m = 1 t[m] = e.k if e.s then m = m + 1 t[m] = e.s end f(join(t))",
   "x = e.n for i = 1, x do t[i] = e.v end f(join(t))",
   "if e.ok then for i = 1, 3 do t[i] = e[i] end end f(join(t))",
   "x = x or {} for i = 1, e.n do x[i] = e.v end f(table.concat(x))",
   "if e.bad then table.clear(t) end for i = 1, e.n do t[i] = e.v end f(t[2])",
} do
   it("a short record leaves the end of a list: " .. body, function()
      assert.matches("T103", v2.of(SPLIT .. job(body)))
      v2.passes(SPLIT .. job(body) .. " -- lint: ignore T103")
   end)
end

for _, body in ipairs {
   "for i = 1, 3 do t[i] = e[i] end f(t[2])", "for i = 1, THIRD do t[i] = e[i] end f(t[2])",
   "for i = 1, #AT do t[i] = e[AT[i]] end f(unpack(t))",
   "for i, k in ipairs(AT) do t[i] = e[k] end f(table.concat(t))",
   "for i = 1, 3 do if e[i] then t[i] = e[i] else t[i] = '' end end f(table.concat(t))",
   "for i = 1, 3 do if not e[i] then return end t[i] = e[i] end f(table.concat(t))",
   "for i = 1, e.n do t[i] = e.v end for i = 1, e.n do f(t[i]) end",
   "for i = 1, 3 do t[i] = e[i] end t[1] = t[1] * 2 f(t[1] + t[2])",
   "for i = 1, 3 do t[i] = '' end " .. FILL .. "f(t[3])", "wipe(t) " .. FILL .. "f(t[2])",
   "for i = 1, 3 do if e[i] then t[i] = e[i] else error('x') end end f(join(t))",
   "for i = 1, 3 do if e[i] then t[i] = e[i] f(t[i]) end end", FILL .. "f(join(t)) wipe(t)",
   "wipe(t) local m = 1 t[m] = e.k if e.s then m = m + 1 t[m] = e.s end f(join(t))",
   FILL .. "for i = 2, e.n do f(t[i] - t[i - 1]) end", FILL .. "for i = 1, e.n - 1 do f(t[i]) end",
   FILL .. "for i = e.n, 1, -1 do f(t[i]) end", "wipe(t) t[THIRD] = e.v f(join(t))",
   "local function fill(xs) for i = 1, #xs do t[i] = xs[i] end end \z
      fill(e.xs) for i = 1, #e.xs do f(t[i]) end",
   "t[2] = nil for i = 1, e.n do t[i] = e.v end f(t[2])", "table.clear(cells) split(e) f(cells[3])",
   "local m = 0 for w in f(e) do m = m + 1 t[m] = w end f(table.concat(t, ',', 1, m))",
} do
   it("no position is left over: " .. body, function() v2.passes(SPLIT .. job(body)) end)
end

it("only a read to the end is sure, under any name", function()
   v2.refuses(SPLIT .. job(FILL .. "f(join(t))"), "T103")
   assert.matches('^warns: .* list "t"', v2.of(job(FILL .. "if e.n >= 2 then f(t[2]) end")))
end)
