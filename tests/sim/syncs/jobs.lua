--- A random job of changing rows: its script, its input, and its rows according to SQLite.
---
--- A row's key is "K", or "K@START" in a window. A *form* is a version of the script.
local graphs = require "cluster.graphs"
local sqlite = require "sqlite"

local random = math.random

local BEGIN_MS, STEP_MS, DELAY_MS = 1700000000000, 100, 2000
local PHASE_STEPS, JUMP_STEPS = 250, 1200 -- no ttl passes within a phase, and each one in a jump

local function pick(list) return list[random(#list)] end

local EVENT_TIME = ':event_time("time", { max_delay = "2s", idle = "forever" })'
local SCRIPT = [[
-- luacheck: ignore
local mill = require "$module"
local job = mill.job("sim", { $options, on_error = "fail" })
local form = $form
local events = job:file_stream("m/in", { format = "json" })$time
   :filter(function(e) return e.n > 0 end)
local function values(name)
   return events:filter(function(e) return e.source.table == name and e.op == "u" end)
      :map_to_pair(function(e) return e.after.id, e.after.v end)
end
local function versions(name)
   return events:filter(function(e) return e.source.table == name end):map_to_pair(function(e)
      if e.op == "d" then return e.before.id, mill.null end
      return e.after.id, e.after.v
   end)
end
local function latest(name) return versions(name):latest():named(name) end
local function debezium(name)
   return events:debezium { key = "id", table = name }:named(name):map_values("v")
end
local function totals(name)
   return values(name):running():sum():named("totals"):latest():named("current_totals")
end
local function few(name) return values(name):map_keys(function(k) return k % 4 end) end
local function write(rows, key_of)
   if key_of then rows = rows:map_to_pair(function(k, v) return key_of(k, v), v end) end
   rows:$output
end
$body
return job
]]

--- Jobs whose last state is that of events. The queries give k, the window's start w, v, and
--- whether the row is final. A row with w + open_ms <= the watermark may be final.
local VALUES = "(SELECT id AS k, v, t FROM log WHERE name = 'a' AND v NOT NULL)"
local TOTALS = "SELECT k, NULL AS w, sum(v) AS v, %s AS final FROM " .. VALUES .. " GROUP BY k"
local LATEST = "SELECT id AS k, NULL AS w, v, 0 AS final FROM current WHERE name = 'a'"
local EXPIRED = "max(t) + 50000 < :watermark"
local JOINED = "SELECT k, w, a.v + b.v AS v, final FROM (%s) AS a JOIN (SELECT id, min(v) AS v "
   .. "FROM log WHERE name = 'b' GROUP BY id) AS b ON b.id = k AND b.v NOT NULL"
local TOP = "SELECT k, w, v, final FROM (SELECT *, row_number() OVER (PARTITION BY w "
   .. "ORDER BY v * 10 + k DESC) AS place FROM (%s)) WHERE place <= 2"

local function windows(lua, starts, open_ms, condition)
   return {
      lua = ('few("a"):%s:sum():named("sums")'):format(lua), is_windowed = true, open_ms = open_ms,
      sql = ("SELECT k %% 4 AS k, t / 2000 * 2000 - i AS w, sum(v) AS v, t / 2000 * 2000 - i + %d "
         .. "<= :watermark AS final FROM %s, (%s) GROUP BY 1, 2 HAVING %s")
         :format(open_ms, VALUES, starts, condition or "true"),
   }
end

local SHAPES = {
   { lua = 'values("a"):running():sum():named("sums")', sql = TOTALS:format(0) },
   { lua = 'latest("a")', sql = LATEST },
   {
      lua = 'versions("a"):latest { ttl = "50s" }:named("a")', has_phases = true,
      sql = LATEST .. " AND t + 50000 >= :watermark",
   },
   {
      lua = 'values("a"):running { ttl = "50s" }:sum():named("sums")', has_phases = true,
      sql = TOTALS:format(EXPIRED), open_ms = -math.huge,
   },
   {
      lua = 'values("a"):running { ttl = "50s" }:sum():named("sums"):latest():named("kept")',
      has_phases = true, sql = TOTALS:format(0) .. " HAVING NOT " .. EXPIRED,
   },
   {
      lua = 'values("a"):running { ttl = "50s" }:sum():named("sums")\n'
         .. '   :join(values("b"):running():min():named("least")):named("joined")\n'
         .. "   :map_values(function(v) return v.left + v.right end)",
      has_phases = true, sql = JOINED:format(TOTALS:format(EXPIRED)), open_ms = -math.huge,
      edition = 2,
   },
   windows('tumbling("2s", { emit = "update" })', "SELECT 0 AS i", 2000),
   windows('sliding("6s", "2s", { correct_for = "3s" })',
      "SELECT 0 AS i UNION SELECT 2000 UNION SELECT 4000", 9000, "w + 6000 <= :watermark"),
   windows('tumbling("2s", { correct_for = "6s" })', "SELECT 0 AS i", 8000,
      "w + 2000 <= :watermark"),
   {
      lua = 'few("a"):session("1050ms", { correct_for = "6s" }):sum():named("sums")',
      is_windowed = true, open_ms = 7050, is_of_sessions = true,
      sql = "SELECT k, min(t) AS w, sum(v) AS v, max(t) + 7050 <= :watermark AS final FROM "
         .. "(SELECT *, sum(begins) OVER (PARTITION BY k ORDER BY t) AS session FROM (SELECT k % 4 "
         .. "AS k, v, t, coalesce(t - lag(t) OVER (PARTITION BY k % 4 ORDER BY t) > 1050, 1) AS "
         .. "begins FROM " .. VALUES .. ")) GROUP BY k, session "
         .. "HAVING max(t) + 1050 <= :watermark",
   },
}

--- The steps after the last state. Each form has one of them.
local TAILS = {
   { "", "SELECT * FROM (%s)" },
   {
      ":map_values(function(v) return v * 10 + form end)",
      "SELECT k, w, v * 10 + :form, final FROM (%s)",
   },
   {
      ":filter(function(k, v) return (k + v + form) % 3 ~= 0 end)",
      "SELECT * FROM (%s) WHERE (k + v + :form) %% 3 != 0",
   },
}

local function draw_shape()
   local shape = setmetatable({}, { __index = pick(SHAPES) })
   if shape.is_windowed and not shape.is_of_sessions and random(2) == 1 then
      shape.lua = shape.lua .. ':top_keys(2, function(v, k) return v * 10 + k end):named("top")'
      shape.sql = TOP:format(shape.sql)
   end
   return shape
end

local Job = {}
Job.__index = Job

--- Make another form the present one.
function Job:edit()
   local tail = self.forms[1] and random(2) == 1 and self.forms[#self.forms].tail or pick(TAILS)
   local form = { number = random(0, 2), tail = tail }
   if self.graph then
      form.body, form.sql = self.graph.lua, ("WITH r(k, v) AS (%s) SELECT k, NULL, v, 0 FROM r")
         :format(self.graph.sql)
   else
      form.body, form.sql = ("write(%s%s)"):format(self.lua, tail[1]), tail[2]:format(self.sql)
   end
   local is_plain = self.is_windowed and not form.body:find("top_keys")
      and not form.body:find("filter")
   self.has_only_added = self.has_only_added or is_plain -- a restore then spares its windows
   table.insert(self.forms, form)
end

---@param output string the call of the output
---@return string script, string body
function Job:script(output)
   local form = self.forms[#self.forms]
   return (SCRIPT:gsub("%$(%l+)", {
      module = self.edition == 2 and "tidemill.v2" or "tidemill", options = self.options,
      time = self.is_timed and EVENT_TIME or "",
      form = form.number, output = output, body = form.body,
   })), ("form = %d\n%s"):format(form.number, form.body)
end

--- Old keys rest, so no change mends a fault. A key that has expired never returns.
---@return integer
function Job:next_id()
   if self.has_phases and self.step - self.phase_step > PHASE_STEPS then self:jump() end
   self.step, self.count = self.step + 1, self.count + 1
   local first = self.has_phases and 100 * self.phase or math.floor(self.count / 8)
   return first + random(self.key_count)
end

--- Make a line of the input. Times differ, and are out of order, but none is late.
---@return string
function Job:change()
   local id = self:next_id()
   local name, ahead = pick { "a", "a", "b" }, random(0, 18)
   local v, ms = random(5) > 1 and random(0, 99), BEGIN_MS + (self.step + ahead) * STEP_MS + ahead
   assert(sqlite.query(self.db, ("INSERT INTO log VALUES ('%s', %d, %s, %d, %d)")
      :format(name, id, v or "NULL", ms, self.is_timed and ms or self.count)))
   return ('{"n":1,"time":%d,"source":{"table":"%s"},%s}'):format(ms, name,
      v and ('"op":"u","after":{"id":%d,"v":%d}'):format(id, v)
      or ('"op":"d","before":{"id":%d}'):format(id))
end

--- Let all windows close and all keys expire, with the next line.
function Job:jump()
   self.step, self.phase = self.step + JUMP_STEPS, self.phase + 1
   self.phase_step = self.step
end

--- Make a line that puts the watermark between all bounds of windows. The query of a graph is only
--- right when its windows are closed.
---@return string
function Job:tick()
   if self.graph then self:jump() end
   self.step = self.step + 20
   self.watermark = BEGIN_MS + self.step * STEP_MS + 37 - DELAY_MS
   return ('{"n":0,"time":%d}'):format(self.watermark + DELAY_MS)
end

--- After a tick.
---@param form table? by default the present one
---@return table<string, table> rows `values` that the target may have, as a set; `is_final`
function Job:rows(form)
   form = form or self.forms[#self.forms]
   local rows = {}
   local sql = form.sql:gsub(":form", form.number):gsub(":watermark", ("%d"):format(self.watermark))
   for _, found in ipairs(assert(sqlite.query(self.db, sql))) do
      local key = found[2] == "NULL" and found[1] or found[1] .. "@" .. found[2]
      rows[key] = rows[key] or { values = {}, is_final = found[4] == "1" }
      rows[key].values[found[3]] = true
   end
   return rows
end

--- After a tick: whether a sync cannot tell that a row which the job lacks is stale.
---@param key string
---@return boolean
function Job:may_be_final(key)
   return self.open_ms ~= nil and tonumber(key:match("@(.*)") or 0) + self.open_ms <= self.watermark
end

--- Make a job with math.random.
---@param has_rocksdb boolean only such a store can keep the past
return function(has_rocksdb)
   local job = {
      forms = {}, db = sqlite.open(":memory:"), key_count = random(20), step = 0, count = 0,
      phase = 0, phase_step = 0, edition = random(3) == 1 and 1 or 2,
      options = ('batch = "%dms", workers = %d, keep = %s')
         :format(pick { 300, 500, 1000 }, random(2), has_rocksdb and '"1h"' or "false"),
   }
   if random(3) == 1 then
      job.graph = graphs.make(false)
   else
      local shape = draw_shape()
      for _, name in ipairs { "lua", "sql", "is_windowed", "open_ms", "has_phases", "edition" } do
         job[name] = shape[name] or job[name]
      end
   end
   job.is_timed = not job.graph or job.graph.is_timed
   assert(sqlite.query(job.db, "CREATE TABLE log (name, id, v, t, place)"))
   assert(sqlite.query(job.db, "CREATE VIEW current AS SELECT * FROM "
      .. "(SELECT name, id, v, t, max(place) FROM log GROUP BY name, id) WHERE v IS NOT NULL"))
   Job.edit(job)
   return setmetatable(job, Job)
end
