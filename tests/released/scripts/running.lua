-- Since 0.2.0. running() with each aggregate.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local events = common.events(job)
local keyed = common.keyed(events:event_time("t", { max_delay = "700ms" }))
local ROW = {
   n = mill.count(), sum = mill.sum(), min = mill.min(), max = mill.max(), avg = mill.avg(),
   distinct = mill.distinct(), first = mill.first(), last = mill.last(),
}

common.write {
   ["running count"] = keyed:running():count(),
   ["running sum"] = keyed:running():sum(),
   ["running min"] = keyed:running():min(),
   ["running max"] = keyed:running():max(),
   ["running avg"] = keyed:running():avg(),
   ["running distinct"] = keyed:running():distinct(),
   ["running list"] = keyed:running():list(),
   ["running reduce"] = keyed:running():reduce(common.add),
   ["running aggregate"] = keyed:running():aggregate(common.COUNT_AND_SUM),
   ["running top"] = keyed:running():top(2),
   ["running first"] = keyed:running():first(),
   ["running last"] = keyed:running():last(),
   ["running summarize"] = keyed:running():summarize(ROW),
   ["running count_distinct"] = keyed:running():count_distinct(),
   ["running ties"] = keyed:running():top(2, nil, { ties = true }),
   ["forgetful sum"] = common.keyed(events):running { ttl = "1s" }:sum(),
}

return job
