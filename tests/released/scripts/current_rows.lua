-- Since 0.4.0. The stages of changing rows, with their ledgers and a deletion that is remembered.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local events = common.timed(job)

local rows = events:map_to_pair(function(e) return e.id % 40, e.v > 3 and e or mill.null end)
   :latest():map_to_pair(function(_, e) return e.k, e.v end)
local counts = events:key_by("k"):running():count()

rows:running():summarize { n = mill.count(), sum = mill.sum(), max = mill.max() }
   :to_files("summaries")
rows:running():reduce(common.add):to_files("folds")
rows:session("100ms"):count():to_files("sessions")
rows:join(counts):map_values(function(v) return v.left * v.right end):running():sum()
   :to_files("joined")
rows:changes():map(function(c) return (c.new or 0) - (c.old or 0) end):to_files("differences")

return job
