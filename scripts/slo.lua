-- Service levels from nginx's log: how long each route takes, how many users come, which URLs they
-- ask for most, and how fast errors use up the budget of a service that promises 99.9 %.
--
--   tidemill run --set input=/var/log/nginx --set output=OUT/ --http 8080 scripts/slo.lua
--
-- input   a folder with access.log in the combined format, and $request_time after it
-- output  gets latency/, users/, top/ and burn/. `page` in burn/ is true while both the last five
--         minutes and the last hour use up the budget more than 14.4 times as fast as they may
local mill = require "tidemill.v2"
local job, out, ids = mill.job("slo"), mill.arg("output", "out/"), mill.regex("[0-9]+")
local requests = job:file_stream(mill.arg("input", mill.beside("data/slo/")),
   { files = "access.log*", format = "access_log", extra = { "took" },
      types = { took = "number" } }):event_time("time", { max_delay = "10s" }):filter("path")
local all, min, ROLL = requests:key_by(function() return "all" end), math.min, { roll = "10m" }

local function route(r) return (ids:replace(mill.field(r.path, 1, "?"), ":id")) end
local took = requests:key_by(route):tumbling("1m"):percentiles("took", { 50, 95, 99 }):named("took")
local users = all:tumbling("1h", { emit = "update" }):count_distinct("ip"):named("users")
took:to_files(out .. "latency", ROLL); users:to_files(out .. "users", ROLL)
took:to_dashboard("p95 by route", { kind = "line", value = "p95", unit = "s", threshold = 0.5 })
requests:key_by("path"):tumbling("1h"):summarize { n = mill.count() }:named("urls")
   :top_keys(10, "n", { as_list = true }):named("top"):to_files(out .. "top", ROLL)

local function burn(size) -- by the window's end, since windows of two sizes do not join
   return all:sliding(size, "1m"):avg(function(r) return r.status >= 500 and 1000 or 0 end)
      :named(size):map_to_pair(function(_, rate, w) return w.end_ms, rate end) end
burn("5m"):join(burn("1h"), { within = "1s" }):named("both"):map(function(at, v) return { at = at,
   short = v.left, long = v.right, page = min(v.left, v.right) > 14.4 } end)
   :to_files(out .. "burn", { roll = "1m" })

job:test("percentiles of a route", function(t)
   for i = 1, 100 do
      t:input(('::1 - - [01/Jan/1970:00:00:01 +0000] "GET /a/%d HTTP/1.1" 200 5 "-" "-" %d')
         :format(i, i))
   end
   t:advance()
   t:expect { { "/a/:id", { p50 = 50, p95 = 95, p99 = 99 }, { start_ms = 0, end_ms = 60000 } } }
end)

return job
