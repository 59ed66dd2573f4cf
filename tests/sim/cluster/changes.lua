--- The input of a random graph of changing rows, and the table that SQLite says it must give.
--- changes_model.c calls it with a seed, the number of partitions, this folder, and a kind:
--- "plain"; "following", whose graph follows the clock and a side table; or "fed".
local seed, partition_count, folder, kind = ...
local follows = kind == "following"

local sqlite = dofile(folder .. "/../sqlite.lua")

local BEGIN_MS, STEP_MS = 1700000000000, 100

local FEEDER = "local given = { is_feeder = true, batch_ms = %d, workers = 1, batch_kib = 1024, "
   .. "name = 1, was = 0 }"

local random = math.random

math.randomseed(seed)

local graph = dofile(folder .. "/graphs.lua").make(follows)
local key_count = random(30)
local db = sqlite.open(":memory:")

local shown = {} -- the output, folded
local answers = {} -- by form

---@param sql string
---@return table<string, table<string, boolean>> values of the second column, by the first
local function query(sql)
   local rows = {}
   for _, row in ipairs(assert(sqlite.query(db, sql))) do
      rows[row[1]] = rows[row[1]] or {}
      rows[row[1]][row[2]] = true
   end
   return rows
end

query "CREATE TABLE log (name, id, v, t, place)"
query [[CREATE VIEW current AS SELECT * FROM
   (SELECT name, id, v, t, max(place) FROM log GROUP BY name, id) WHERE v IS NOT NULL]]

query "CREATE TABLE factors (id INTEGER PRIMARY KEY, y)"

local edit_count, clock_s = 0, 0

--- Replace the side table. Each version has another size, since file times are real ones.
local function edit_factors()
   local lines = { "id,y,note" }
   edit_count = edit_count + 1
   query "DELETE FROM factors"
   for id = 0, 6 do
      local y = random(0, 4)
      lines[#lines + 1] = ("%d,%d,%s"):format(id, y, ("x"):rep(edit_count))
      query(("INSERT INTO factors VALUES (%d, %d)"):format(id, y))
   end
   local file = assert(io.open("factors.new", "w"))
   assert(file:write(table.concat(lines, "\n"), "\n"))
   assert(file:close() and os.rename("factors.new", "factors.csv"))
end

if follows then edit_factors() end

local function may_edit()
   if follows and random(25) == 1 then edit_factors() end
end

local M = {}

--- A clock before all times that rows wait for, between the near and the far ones, or after all.
---@return number seconds ahead of the simulation's
function M.choose_clock()
   clock_s = ({ -5000, 5000, 5000, 50000 })[random(4)]
   return clock_s
end

--- Let a single job run the first steps of the graph. Each of their streams that a later step reads
--- goes through a topic. That job is never reloaded, so the functions keep their first form.
local function cut_graph()
   local starts = {}
   for at in ("\n" .. graph.lua):gmatch("\n()[lw]") do starts[#starts + 1] = at - 1 end
   local at = starts[random(2, #starts)]
   local head, tail, links = graph.lua:sub(1, at - 1), graph.lua:sub(at), {}
   for name in head:gmatch("local (s%d+)") do
      if tail:find(name .. "%f[%D]") then
         links[#links + 1] = ("%s = link(%q, %s)\n"):format(name, name, name)
      end
   end
   graph.lua = ("form = 1\n%s%sif is_feeder then return end\n%s")
      :format(head, table.concat(links), tail)
   graph.sql = graph.sql:gsub(":form", 1)
end

---@return string
function M.script()
   if kind == "fed" then cut_graph() end
   local file = assert(io.open(folder .. "/changes_job.lua"))
   local text = file:read("*a")
   file:close()
   local parameters = "form, latest, debezium, totals, write, link, is_feeder"
   text = ("%s(%s, %s, function(%s)\n%s\nend)\n")
      :format(text:gsub("\n$", ""), graph.is_timed, kind == "fed", parameters, graph.lua)
   if kind ~= "fed" then return text end
   file = assert(io.open("w/job.lua", "w"))
   assert(file:write((text:gsub("local given = {}", FEEDER:format(random(2, 10) * 100)))))
   assert(file:close())
   return text
end

---@return string
function M.describe() return graph.lua end

--- Make the n-th change. Times differ, and are out of order, but none is late. Without event time,
--- the changes of a key are in one partition.
---@param n integer
---@return string message
---@return integer partition
function M.change(n)
   may_edit()
   local name, ahead = random(3) == 1 and "b" or "a", random(0, 18)
   local id = random(key_count) + math.floor(n / 8) -- old keys rest, so no change mends a fault
   local v, ms = random(5) > 1 and random(0, 99), BEGIN_MS + (n + ahead) * STEP_MS + ahead
   query(("INSERT INTO log VALUES ('%s', %d, %s, %d, %d)")
      :format(name, id, v or "NULL", ms, graph.is_timed and ms or n))
   local row = v and ('"op":"u","after":{"id":%d,"v":%d,"n":%d}'):format(id, v, n)
      or ('"op":"d","before":{"id":%d}'):format(id)
   return ('{"n":%d,"time":%d,"source":{"table":"%s"},%s}'):format(n, ms, name, row),
      (graph.is_timed and random(partition_count) or id) % partition_count
end

--- Make a message that only tells the time of the n-th change.
---@param n integer
---@return string
function M.tick(n) return ('{"n":0,"time":%d}'):format(BEGIN_MS + n * STEP_MS) end

---@param key string
---@param value string? nil: a tombstone
function M.take(key, value) shown[key] = value end

--- After the last change. If several rows have one key, the output may show any of them.
---@param form integer of the script that runs
---@return string? difference
function M.compare(form)
   answers[form] = answers[form] or query((graph.sql:gsub(":form", form):gsub(":clock", clock_s)))
   local least -- so that the text does not depend on the order of a table
   local function differs(key)
      local values = answers[form][key]
      if not (values and values[shown[key]]) and (not least or key < least) then least = key end
   end
   for key in pairs(shown) do differs(key) end
   for key in pairs(answers[form]) do differs(key) end
   return least and ("key %s, which has %s and not %s")
      :format(least, shown[least] or "no row", next(answers[form][least] or { none = true }))
end

return M
