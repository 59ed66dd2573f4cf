-- Since 0.1.0. Sources that make their input.
local mill = require "tidemill"

local job = mill.job("job")

job:queue_stream { { -1, -2 }, { -3 }, {}, { -4, -5 }, { -6 }, { -7 }, { -8 } }
   :union(job:rate_stream { rows_per_second = 1000, rows = 70, max_records_per_batch = 10 }
      :map(function(e) return e.value end))
   :to_files("out")

return job
