-- Three ordinary jobs on JSON sales, from files or from a socket: the workloads sizing_keys and
-- sizing_rates of bench/README.md. Each writes about one row in a hundred.
local mill = require "tidemill"
local job = mill.job("sizing")

local key = mill.arg("key", "shop")
local sales = mill.arg("address") and job:listen(mill.arg("address"), { format = "json" })
   or job:file_stream(mill.arg("input"),
      { format = "json", max_records_per_batch = tonumber(mill.arg("batch")) })

local function is_round(cents) return cents % 100 == 0 end

local JOBS = {}

function JOBS.stateless()
   return sales:filter(function(e) return is_round(e.cents) end)
      :map(function(e) return { key = e[key], count = 1, cents = e.cents } end)
end

function JOBS.window()
   return sales:event_time("time"):key_by(key):tumbling("1d")
      :summarize { count = mill.count(), cents = mill.sum("cents") }
      :filter(function(_, sums) return is_round(sums.cents) end)
      :map(function(name, sums) return { key = name, count = sums.count, cents = sums.cents } end)
end

function JOBS.state()
   return sales:map_to_pair(function(e) return e[key], e.cents end)
      :map_with_state(function(name, cents, state)
         local sums = state:get() or { count = 0, cents = 0 }
         sums.count, sums.cents = sums.count + 1, sums.cents + cents
         state:update(sums)
         if is_round(sums.cents) then
            return { key = name, count = sums.count, cents = sums.cents }
         end
      end)
end

JOBS[mill.arg("job")]():to_files(mill.arg("output"), { format = "json" })

return job
