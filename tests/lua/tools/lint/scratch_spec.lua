-- Goal: a variable is scratch only if no call can read what an earlier call has left in it.
local v2 = require "refusals"

local function job(body)
   return "local t, n, x = {}, 0 local function f(k) return k end events:map(function(e) " .. body
      .. " return 1 end)"
end

local ROWS = "local rows = { a = { v = 0 }, b = { v = 0 } } "
   .. "local function row(k) return rows[k] end "

it("a table that may be put back in its place is not replaced", function()
   for _, body in ipairs {
      "x = x or {} local old = x[e.k] x[e.k] = true f(old)",
      "t.by = t.by or {} t.by[e.k] = (t.by[e.k] or 0) + 1 f(t.by[e.k])",
      "local s = rows[e.k] s.seen = s.seen or {} f(s.seen[e.id]) s.seen[e.id] = true",
      "local c = t.c if not c then c = { n = 0 } end t.c = c c.n = c.n + 1 f(c.n)",
   } do
      v2.refuses(ROWS .. job(body), "T103")
   end
end)

it("a scratch table may be made on first use", function()
   for _, body in ipairs {
      "x = x or {} x[1], x[2] = e.a, e.b f(table.concat(x))", "x = x or {} x.a = e.v f(x.a)",
      "t.buf = t.buf or {} t.buf[1] = e.a f(table.concat(t.buf))",
      "x = x or {} for k in pairs(x) do x[k] = nil end x[e.k] = 1 f(next(x))",
   } do
      v2.passes(job(body))
   end
end)

it("a write into one entry leaves the others as earlier calls have written them", function()
   for _, body in ipairs {
      "rows[e.from].v = e.v f(rows[e.to].v)", "row(e.from).v = e.v f(row(e.to).v)",
      "rows[e.k].v = e.v for _, s in pairs(rows) do f(s.v) end", "rows[e.k].v = e.v f(rows)",
      "rows[e.k].v = e.v for _, s in next, rows do f(s.v) end",
      "local a, b = f(e) rows[a].v = e.v f(rows[b].v)",
      "rows[e.a .. e.b].v = e.v f(rows[e.b .. e.a].v)",
      "if e.bad then rows[1].v = e.v else rows[2].v = e.v end f(rows[1].v + rows[2].v)",
      "if e.bad then t[1] = e.v else t[2] = e.v end f(t[1] + t[2])",
   } do
      v2.refuses(ROWS .. job(body), "T103")
   end
   for _, body in ipairs {
      "local s = rows[e.k] s.v = e.v f(s)", "rows[e.k].v = e.v f(rows[e.k].v)",
      "local s = rows[e.k] if s then s.v = e.v f(s.v) end",
      "local s = rows[e.k] s.v = e.v f(s.v + #rows)", "t[1] = e.a f(t[1]) t[2] = e.b f(t[2])",
      "local k = f(e) rows[k].v = e.v f(rows[k].v)", "rows[1].v, rows[2].v = e.a, e.b f(rows)",
      "local s = rows[e.a] s.up = s.up or f(e.a) f(s.up, rows[e.b].v)",
   } do
      v2.passes(ROWS .. job(body))
   end
end)
