-- Since 0.3.0. Tables and an alert that have heard of no withdrawal, and operators of each batch.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job", { keep = "1d" })
local events = common.timed(job)
local ones = events:map_to_pair(function(e) return e.k, 1 end)
local counts = ones:running():count()
local sums = events:map_to_pair(function(e) return e.k, e.v end):running():sum()

local function below(limit) return function(_, n) return n < limit end end
local function as_row(n) return { n = n } end

counts:filter(below(30)):map_values(as_row)
   :to_sqlite { file = "out.db", table = "running", key = "k", create = true }
ones:tumbling("1s", { emit = "update", correct_for = "2s" }):count():filter(below(18))
   :map_values(as_row)
   :to_sqlite { file = "out.db", table = "corrected", key = { "k", "window_start" }, create = true }
counts:filter(below(30)):alert { when = function(n) return n > 0 end }
   :map(function(a) return { a.key, a.status, a.reason } end):to_files("alerts")

sums:top(2, function(_, sum) return sum end):to_stdout()
counts:join(sums):to_stdout()

return job
