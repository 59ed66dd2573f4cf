-- Ten branches with state, for bench/rebuild.py. It changes the factor of the first, or a comment.
local mill = require "tidemill"
local job = mill.job("rebuild", { batch = "50ms", workers = 1 })

local events = job:file_stream("in", { format = "json", max_records_per_batch = 50000 })

local function branch(name, pair)
   events:map_to_pair(pair)
      :map_with_state(function(key, value, state)
         local sum = (state:get() or 0) + value
         state:update(sum)
         if value % 1000 == 0 then return { key = key, sum = sum } end
      end):named(name)
      :to_sqlite { file = "job.db", table = name, key = "key", create = true }
end

branch("b0", function(e) return e.key, e.value * 1 end)
for i = 1, 9 do
   branch("b" .. i, function(e) return e.key, e.value + i end)
end

return job
