--- Random graphs of operators on changing rows, each as Lua and as SQL.
---
--- Every stream has pairs of integers, and is a table (k, v, t) in SQL. Functions use `form`, which
--- reloads change. A stream is { name, is_timed }; with `is_timed`, t is its rows' event time.
local M = {}

local random = math.random

local OPERATORS_MAX = 5

local function pick(list) return list[random(#list)] end

--- Add a stream. In both texts, $1 and $2 stand for its inputs, and $0 for its name.
---@param g table the graph
---@param inputs table[]
---@param lua string
---@param sql string
---@param is_timed boolean?
---@return table stream
local function add(g, inputs, lua, sql, is_timed)
   local stream = { name = "s" .. #g.streams + 1, is_timed = is_timed or false }
   local names = { ["0"] = stream.name }
   for i, input in ipairs(inputs) do names[tostring(i)] = input.name end
   table.insert(g.streams, stream)
   table.insert(g.lua, ("local %s = %s"):format(stream.name, (lua:gsub("%$(%d)", names))))
   table.insert(g.sql, ("%s(k, v, t) AS (%s)"):format(stream.name, (sql:gsub("%$(%d)", names))))
   return stream
end

local function source(g, name)
   g.sources[name] = g.sources[name] or add(g, {},
      ("%s(%q)"):format(pick { "latest", "debezium" }, name),
      ("SELECT id, v, t FROM current WHERE name = '%s'"):format(name), g.is_timed)
   return g.sources[name]
end

local function totals(g)
   g.totals = g.totals or add(g, {}, 'totals("b")',
      "SELECT id, sum(v), 0 FROM log WHERE name = 'b' AND v IS NOT NULL GROUP BY id")
   return g.totals
end

local function other_stream(g)
   local choice = random(4)
   return choice == 1 and pick(g.streams) or choice == 2 and totals(g) or source(g, "b")
end

local AGGREGATES = {
   { ":count()", "count(*)" },
   { ":sum()", "sum(v)" },
   { ":min()", "min(v)" },
   { ":max()", "max(v)" },
   { ":distinct()", "count(DISTINCT v)" },
   { ":reduce(function(a, b) return a + b end)", "sum(v)" },
   {
      ":summarize { n = mill.count(), sum = mill.sum(), max = mill.max() }",
      "count(*) + 3 * sum(v) + 5 * max(v)",
      ":map_values(function(v) return v.n + 3 * v.sum + 5 * v.max end)",
   },
}

local function aggregate()
   local a = pick(AGGREGATES)
   return a[1] .. ':named("$0")' .. (a[3] or ""), a[2]
end

local operators = {}

function operators.filter(g, s)
   return add(g, { s }, "$1:filter(function(k, v) return (k + v + form) % 3 ~= 0 end)",
      "SELECT * FROM $1 WHERE (k + v + :form) % 3 != 0", s.is_timed)
end

function operators.map(g, s)
   return add(g, { s }, "$1:map_values(function(v) return (v * 7 + form) % 101 end)",
      "SELECT k, (v * 7 + :form) % 101, t FROM $1", s.is_timed)
end

function operators.flat_map(g, s)
   return add(g, { s }, "$1:flat_map_to_pair(function(k, v, emit)\n"
      .. "   for i = 1, (v + form) % 3 do emit((k + i) % 9, v + i) end\nend)",
      "SELECT (k + i) % 9, v + i, t FROM $1, (SELECT 1 AS i UNION SELECT 2) "
      .. "WHERE i <= (v + :form) % 3", s.is_timed)
end

function operators.key_by(g, s)
   local n = random(12)
   return add(g, { s }, ("$1:values():key_by(function(v) return (v + form) %% %d end)"):format(n),
      ("SELECT (v + :form) %% %d, v, t FROM $1"):format(n), s.is_timed)
end

function operators.union(g, s)
   local other = other_stream(g)
   if other.is_timed ~= s.is_timed then return nil end
   return add(g, { s, other }, "$1:union($2)", "SELECT * FROM $1 UNION ALL SELECT * FROM $2",
      s.is_timed)
end

function operators.running(g, s)
   local lua, sql = aggregate()
   return add(g, { s }, "$1:map_to_pair(function(k, v) return k % 5, v end):running()" .. lua,
      ("SELECT k %% 5, %s, 0 FROM $1 GROUP BY 1"):format(sql))
end

local RANK = "function(v, k) return v * 1000 + k end"
local RANKED = "SELECT k, v, t FROM (SELECT *, row_number() OVER (%s ORDER BY v * 1000 + k DESC) "
   .. "AS place FROM (%s)) WHERE place <= 3"

local TIED = ':top_keys(2, function(v) return v % 4 end, { ties = true, rank = true, '
   .. 'partition_by = function(_, k) return k % 2 end }):named("$0_top")\n'
   .. "   :map_values(function(r) return (r.value * 3 + r.rank) % 1009 end)"
local TIED_SQL = "SELECT k, (v * 3 + place) %% 1009 AS v, t FROM (SELECT *, rank() OVER "
   .. "(PARTITION BY k %% 2%s ORDER BY v %% 4 DESC) AS place FROM (%s)) WHERE place <= 2"

function operators.top_keys(g, s)
   if random(2) == 1 then
      return add(g, { s }, "$1" .. TIED, TIED_SQL:format("", "SELECT * FROM $1"))
   end
   return add(g, { s }, ('$1:top_keys(3, %s):named("$0")'):format(RANK),
      RANKED:format("", "SELECT * FROM $1"))
end

local WINDOWS = { -- each with its rows (k, v), and the last ms of their windows as t
   { ':tumbling("2s")', "SELECT k, v, t / 2000 * 2000 + 1999 AS t FROM $1" },
   { ':tumbling("4s", { emit = "update" })', "SELECT k, v, t / 4000 * 4000 + 3999 AS t FROM $1" },
   {
      ':sliding("4s", "2s")',
      "SELECT k, v, t / 2000 * 2000 + i AS t FROM $1, (SELECT 1999 AS i UNION SELECT 3999)",
   },
}

function operators.window(g, s)
   if not s.is_timed then return nil end
   local window, lua, sql = pick(WINDOWS), aggregate()
   lua = "$1:map_to_pair(function(k, v) return k % 5, v end)" .. window[1] .. lua
   sql = ("SELECT k %% 5 AS k, %s AS v, t FROM (%s) GROUP BY 1, 3"):format(sql, window[2])
   if random(3) == 1 then
      lua = lua .. (':top_keys(3, %s):named("$0_top")'):format(RANK)
      sql = RANKED:format("PARTITION BY t", sql)
   elseif random(4) == 1 then
      lua, sql = lua .. TIED, TIED_SQL:format(", t", sql)
   elseif random(2) == 1 then
      lua = lua .. ':with_previous("4s"):named("$0_back")'
         .. ":map_values(function(r) return (r.value + 3 * (r.previous or 1)) % 1009 end)"
      sql = ("SELECT a.k AS k, (a.v + 3 * coalesce(b.v, 1)) %% 1009 AS v, a.t AS t FROM (%s) AS a "
         .. "LEFT JOIN (%s) AS b ON b.k = a.k AND b.t = a.t - 4000"):format(sql, sql)
   end
   return add(g, { s },
      lua .. "\n   :map_to_pair(function(k, v, w) return (k + w.end_ms / 400) % 997, v end)",
      ("SELECT (k + (t + 1) / 400) %% 997, v, t FROM (%s)"):format(sql), true)
end

local JOINS = {
   { "join", "" }, { "left_outer_join", "LEFT" }, { "right_outer_join", "RIGHT" },
   { "full_outer_join", "FULL" },
}

function operators.join(g, s)
   local join, other = pick(JOINS), other_stream(g)
   return add(g, { s, other },
      ('$1:map_to_pair(function(k, v) return (v + form) %% 12, k + v end):%s($2):named("$0")\n')
         :format(join[1])
      .. "   :map_values(function(v) return ((v.left or 1) * 31 + (v.right or 2)) % 1009 end)",
      "SELECT coalesce(l.k, r.k), (coalesce(l.v, 1) * 31 + coalesce(r.v, 2)) % 1009, "
      .. "max(coalesce(l.t, 0), coalesce(r.t, 0)) "
      .. ("FROM (SELECT (v + :form) %% 12 AS k, k + v AS v, t FROM $1) AS l %s JOIN $2 AS r ")
         :format(join[2]) .. "ON l.k = r.k", s.is_timed and other.is_timed)
end

--- The seconds after the machines' boot that rows wait for: near ones, far ones, and none.
local FOLLOWING = [[
local factors = mill.table("factors.csv", { key = "id", corrects = true,
   types = { id = "number", y = "number" } })
local function passed(n)
   return mill.passed(n % 5 > 0 and (1800000000 + (n % 5 == 1 and 20000 or n % 40)) * 1000 or nil)
end]]

local function passed(n)
   return ("((%s) %% 5 > 0 AND iif((%s) %% 5 = 1, 20000, 0) < :clock)"):format(n, n)
end

function operators.between_times(g, s)
   return add(g, { s }, "$1:filter(function(k, v) return passed(v + form) == passed(k) end)",
      ("SELECT * FROM $1 WHERE %s = %s"):format(passed "v + :form", passed "k"), s.is_timed)
end

function operators.by_time(g, s)
   return add(g, { s }, "$1:map_values(function(v, k) return passed(k + v) and v + 1 or v end)",
      ("SELECT k, v + %s, t FROM $1"):format(passed "k + v"), s.is_timed)
end

function operators.with_factor(g, s)
   return add(g, { s }, "$1:map_values(function(v) return v * factors[v % 7].y % 101 end)",
      "SELECT k, v * y % 101, t FROM $1 JOIN factors ON id = v % 7", s.is_timed)
end

local FOLLOWERS = { "between_times", "by_time", "with_factor" }

local CHOICES = {
   "filter", "map", "flat_map", "key_by", "union", "running", "running", "top_keys", "window",
   "window", "join", "join",
}

local TARGET_KEYS = { -- in Lua and in SQL
   { "k", "k" }, { "k * 1e9 + v", "k * 1000000000 + v" }, { "v % 20", "v % 20" },
}

--- Make a graph with math.random.
---@param follows boolean whether it has functions that ask the clock or read a side table
---@return table graph `lua`: statements; `sql`: a query of the keys and values that the output
---   may show, from the tables `log` and `current`; `is_timed`: whether the sources have event time
function M.make(follows)
   local g = { streams = {}, sources = {}, lua = {}, sql = {}, is_timed = random(3) > 1 }
   if follows then g.lua[1] = FOLLOWING end
   local last = source(g, "a")
   for _ = 1, random(OPERATORS_MAX) do
      local stream
      repeat stream = operators[pick(CHOICES)](g, last) until stream
      last = follows and random(3) > 1 and operators[pick(FOLLOWERS)](g, stream) or stream
   end
   if follows then last = operators[pick(FOLLOWERS)](g, last) end
   local key = pick(TARGET_KEYS)
   table.insert(g.lua, ("write(%s, function(k, v) return %s end)"):format(last.name, key[1]))
   return {
      is_timed = g.is_timed, lua = table.concat(g.lua, "\n"),
      sql = ("WITH %s SELECT %s, v FROM %s"):format(table.concat(g.sql, ",\n"), key[2], last.name),
   }
end

return M
