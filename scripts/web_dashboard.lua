-- The traffic of a web server on a live dashboard. Run one of these, and open the link.
--
--   tidemill run --http 8080 --set demo=yes --fresh scripts/web_dashboard.lua
--   tidemill run --http 8080 --set input=/var/log/nginx/ scripts/web_dashboard.lua
--
-- input  a folder with an access.log, common or combined (data/access/)
-- demo   make up visitors instead, and draw a point for each second, not each minute
local mill = require "tidemill.v2"

local demo = mill.arg("demo")
local job = mill.job(demo and "web_demo" or "web_dashboard", { batch = "1s" })

local PAGES = { "/", "/docs/start", "/shop/mill", "/blog/tides", "/docs/windows", "/shop/cart",
   "/docs/state", "/blog/lua" }

local function made_up(tick, emit)
   local function chance(prime) return (tick.value % 1e5) ^ 2 * math.sqrt(prime) % 1 end
   local page = math.floor(chance(2) ^ 1.7 * #PAGES) + 1
   if chance(3) > 0.65 + 0.35 * math.sin(tick.value / (5000 + 2000 * page) + page) then return end
   emit { time = tick.time, path = PAGES[page], ip = ("2001:db8::%x"):format(60000 ^ chance(5)),
      status = chance(7) < 0.001 and 503 or chance(7) < 0.004 and 404 or 200 }
end

local source = demo and job:rate_stream { rows_per_second = 1000 }:flat_map(made_up)
   or job:file_stream(mill.arg("input", mill.beside("data/access/")),
      { format = "access_log", files = "access.log" })

local requests = source:event_time("time", { max_delay = demo and "0s" or "10s" })

local function has_failed(request) return (request.status or 0) >= 400 end

local views = requests:filter(function(r) return r.path and not has_failed(r) end)
   :key_by(function(r) return mill.field(r.path, 1, "?") end)

views:map_to_pair(function(path) return "/" .. (mill.field(path, 2, "/") or ""), 1 end)
   :tumbling(demo and "1s" or "1m"):count():named("sections")
   :to_dashboard("Views by section", { kind = "line" })

views:map_with_state(function(path, _, state)
      state:update((state:get() or 0) + 1)
      return path, state:get()
   end, { gives = "pairs", timeout = "1d", order = "arrival" }):named("views")
   :to_dashboard("Top pages", { kind = "bar", rows = 8 })

local hour = requests:key_by(function() return "this hour" end)
   :tumbling("1h", { emit = "update" })
   :summarize { all = mill.count(), visitors = mill.distinct("ip"), bad = mill.count(has_failed) }
   :named("hours")
hour:to_dashboard("Requests", { kind = "number", value = "all" })
hour:to_dashboard("Visitors", { kind = "number", value = "visitors" })
hour:map_values(function(sums) return 100 * sums.bad / sums.all end)
   :to_dashboard("Failed", { kind = "number", unit = "%" })

requests:filter(has_failed)
   :map(function(r) return { time = r.time, ip = r.ip, path = r.path, status = r.status } end)
   :to_dashboard("Latest failures", { kind = "table", time = "time", rows = 5 })

job:test("views count by page, and failures are listed", function(t)
   local line = '192.0.2.1 - - [10/Oct/2026:13:55:00 +0000] "GET %s HTTP/1.1" %d 512'
   local time = 1791640500000
   t:input(line:format("/a/b?c=1", 200), line:format("/a/b", 304), line:format("/x", 404))
   t:advance()
   t:expect { { "/a", 2, { start_ms = time, end_ms = time + 60000 } } }
   t:expect({ { "/a/b", 1 }, { "/a/b", 2 } }, "dashboard:Top pages")
   t:expect({ { time = time, ip = "192.0.2.1", path = "/x", status = 404 } },
      "dashboard:Latest failures")
end)

return job
