-- Since 0.2.0. Each window with the aggregates of that release, and windows of the calendar.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local keyed = common.keyed(common.timed(job))
local UPDATE = { emit = "update" }
local ROW = {
   n = mill.count(), sum = mill.sum(), min = mill.min(), max = mill.max(), avg = mill.avg(),
   distinct = mill.distinct(), first = mill.first(), last = mill.last(),
}

-- A set of this size is stored in parts.
local many = keyed:flat_map_values(function(v)
   local values = {}
   for i = 1, 100 do values[i] = v * 50 + i end
   return values
end)

common.write {
   ["tumbling first"] = keyed:tumbling("200ms"):first(),
   ["tumbling last"] = keyed:tumbling("200ms"):last(),
   ["tumbling summarize"] = keyed:tumbling("200ms"):summarize(ROW),
   ["tumbling count_distinct"] = keyed:tumbling("200ms"):count_distinct(),
   ["tumbling ties"] = keyed:tumbling("200ms"):top(2, nil, { ties = true }),
   ["sliding first"] = keyed:sliding("300ms", "100ms"):first(),
   ["sliding last"] = keyed:sliding("300ms", "100ms"):last(),
   ["sliding summarize"] = keyed:sliding("300ms", "100ms"):summarize(ROW),
   ["sliding count_distinct"] = keyed:sliding("300ms", "100ms"):count_distinct(),
   ["sliding ties"] = keyed:sliding("300ms", "100ms"):top(2, nil, { ties = true }),
   ["session first"] = keyed:session("100ms"):first(),
   ["session last"] = keyed:session("100ms"):last(),
   ["session summarize"] = keyed:session("100ms"):summarize(ROW),
   ["session count_distinct"] = keyed:session("100ms"):count_distinct(),
   ["session ties"] = keyed:session("100ms"):top(2, nil, { ties = true }),
   ["update first"] = keyed:tumbling("200ms", UPDATE):first(),
   ["update last"] = keyed:tumbling("200ms", UPDATE):last(),
   ["update summarize"] = keyed:tumbling("200ms", UPDATE):summarize(ROW),
   ["update count_distinct"] = keyed:tumbling("200ms", UPDATE):count_distinct(),
   ["update ties"] = keyed:tumbling("200ms", UPDATE):top(2, nil, { ties = true }),
   ["day sum"] = keyed:tumbling("1d", { zone = "UTC" }):sum(),
   ["tumbling many"] = many:tumbling("200ms"):summarize { distinct = mill.distinct() },
}

return job
