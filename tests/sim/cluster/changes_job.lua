-- The job of changing rows. script.c fills in the next line, and changes.lua a graph at the end.
local given = {}

local mill = require "tidemill"

local brokers = "127.0.0.1:1" -- nothing connects

local job = mill.job(given.is_feeder and "feeder" or "sim", {
   batch = given.batch_ms .. "ms", workers = given.workers, on_error = "fail", keep = false,
   batch_bytes = given.batch_kib .. "KiB",
   cluster = not given.is_feeder and {
      brokers = brokers, session_timeout = "6s", standby = given.standby == 1,
      options = { ["transaction.timeout.ms"] = 30000 },
   } or nil,
})

local function fail_at(place, n)
   if given.fails_at == place and n >= given.fails_from and n % 3 == 0 then error("bad") end
end

--- The feeder writes a stream. The cluster reads it, and leaves its own copy of the steps unused.
local function link(topic, rows)
   if given.is_feeder then
      return rows:to_kafka { brokers = brokers, topic = topic, format = "stream" }
   end
   local node = rows.node
   local holds = ("pairs%s changes%s"):format((node.event or node.row_time) and " time" or "",
      node.changes.shares_keys and " ids" or "")
   return job:kafka { brokers = brokers, topics = topic, format = "stream", holds = holds }
      :named("from_" .. topic)
end

--- A fed cluster reads the input too, only so that a bad script fails there.
local function add_failures(events)
   events:map_to_pair(function(e) return e.n % 5, e.n end):latest():named("failing")
      :filter(function(_, n) return fail_at(2, n) end)
      :to_kafka { brokers = brokers, topic = "out", id = "failing" }
end

local function build(is_timed, is_fed, graph)
   local events = job:kafka { brokers = brokers, topics = "in", format = "json" }:named("in")
   if is_timed then
      events = events:event_time("time", { max_delay = "2s", idle = "1d" }):named("time")
   end
   events = events:filter(function(e)
      fail_at(1, e.n)
      return e.n > 0
   end)

   local function values_of(rows, name)
      return rows:named(name .. given.name, { was = given.was > 0 and name .. given.was or nil })
         :map_values(function(row)
            fail_at(2, row.n)
            return row.v
         end)
   end

   local function debezium(name)
      return values_of(events:debezium { key = "id", table = name }, name)
   end

   local function latest(name)
      return values_of(events:filter(function(e) return e.source.table == name end)
         :map_to_pair(function(e)
            if e.op == "d" then return e.before.id, mill.null end
            return e.after.id, e.after
         end):latest(), name)
   end

   local function totals(name)
      return events:filter(function(e) return e.source.table == name and e.op == "u" end)
         :map_to_pair(function(e) return e.after.id, e.after.v end)
         :running():sum():named("totals"):latest():named("current_totals")
   end

   local function write(rows, key_of)
      rows:map_to_pair(function(k, v) return ("%d"):format(key_of(k, v)), v end)
         :to_kafka { brokers = brokers, topic = "out" }
   end

   graph(given.form, latest, debezium, totals, write, link, given.is_feeder)
   if is_fed and not given.is_feeder then add_failures(events) end
   return job
end

return build
