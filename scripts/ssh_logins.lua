-- From the log of sshd: guessed passwords, addresses that try many users, and logins from a network
-- that is new for the user. Addresses of an allow list do not count.
--
--   tidemill run --set input=DIR/ --set output=OUT/ scripts/ssh_logins.lua
--
-- input   has auth/, files such as /var/log/auth.log; and allow.csv, with a column `network`, which
--         you can replace while the job runs
-- zone    and year: of times that have none, such as Jun 14 15:16:01
-- output  gets guessed/, logins after five failures of their address in ten minutes; sprayed/,
--         addresses that tried more than 20 users in an hour; and new/, a user's first login from a
--         /24, or from a /64 of IPv6
local mill = require "tidemill.v2"
local job, input = mill.job("ssh_logins"), mill.arg("input", mill.beside("data/ssh/"))
local out, zone, year = mill.arg("output", "out/"), mill.arg("zone"), mill.arg("year")
local allowed = mill.network(mill.table(input .. "allow.csv", { key = "network" }))
local ROLL, attempt = { roll = "1m" }, mill.regex([[^(?<is>Accepted|Failed) \S+ for ]]
   .. [[(?:invalid user )?(?<user>.*) from (?<ip>\S+) port]])

local tries = job:file_stream(input .. "auth", { format = "syslog", zone = zone, year = year })
   :event_time("time", { max_delay = "30s" }):flat_map(function(e, emit)
      local m = mill.starts_with(e.app or "", "sshd") and attempt:match(e.message)
      if m and not allowed:contains(m.ip) then
         emit { time = e.time, ip = m.ip, user = m.user, ok = m.is == "Accepted" } end end)

tries:key_by("ip"):match({ { "failed", function(e) return not e.ok end, times = 5 }, { "login",
   "ok" } }, { within = "10m" }):named("guessed"):map("login"):to_files(out .. "guessed", ROLL)
tries:key_by("ip"):sliding("1h", "1m"):count_distinct("user"):named("users")
   :alert { when = function(n) return n > 20 end }:named("sprayed")
   :filter(function(a) return a.status == "firing" end)
   :map(function(a) return { ip = a.key, time = a.time + 1 } end):to_files(out .. "sprayed", ROLL)
tries:filter("ok"):drop_duplicates(function(e) return { e.user, mill.network_of(e.ip) or e.ip } end,
   { order = "time" }):named("known"):to_files(out .. "new", ROLL)

job:test("five failures and a login, unless the address is allowed", function(t)
   for _, ip in ipairs { "10.1.2.3", "203.0.113.9" } do
      local rest = (" password for root from %s port 22 ssh2"):format(ip)
      t:input("1970-01-01T00:00:09Z web sshd[1]: Accepted" .. rest)
      t:input("1970-01-01T00:00:05Z web sshd[1]: message repeated 5 times: [ Failed" .. rest .. "]")
   end
   t:advance()
   t:expect { { time = 9000, ip = "203.0.113.9", user = "root", ok = true } }
end)

return job
