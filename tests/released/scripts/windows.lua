-- Since 0.1.0. Each window with each aggregate but top.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local keyed = common.keyed(common.timed(job))
local UPDATE = { emit = "update" }

common.write {
   ["tumbling count"] = keyed:tumbling("200ms"):count(),
   ["tumbling sum"] = keyed:tumbling("200ms"):sum(),
   ["tumbling min"] = keyed:tumbling("200ms"):min(),
   ["tumbling max"] = keyed:tumbling("200ms"):max(),
   ["tumbling avg"] = keyed:tumbling("200ms"):avg(),
   ["tumbling distinct"] = keyed:tumbling("200ms"):distinct(),
   ["tumbling list"] = keyed:tumbling("200ms"):list(),
   ["tumbling reduce"] = keyed:tumbling("200ms"):reduce(common.add),
   ["tumbling aggregate"] = keyed:tumbling("200ms"):aggregate(common.COUNT_AND_SUM),
   ["sliding count"] = keyed:sliding("300ms", "100ms"):count(),
   ["sliding sum"] = keyed:sliding("300ms", "100ms"):sum(),
   ["sliding min"] = keyed:sliding("300ms", "100ms"):min(),
   ["sliding max"] = keyed:sliding("300ms", "100ms"):max(),
   ["sliding avg"] = keyed:sliding("300ms", "100ms"):avg(),
   ["sliding distinct"] = keyed:sliding("300ms", "100ms"):distinct(),
   ["sliding list"] = keyed:sliding("300ms", "100ms"):list(),
   ["sliding reduce"] = keyed:sliding("300ms", "100ms"):reduce(common.add),
   ["sliding aggregate"] = keyed:sliding("300ms", "100ms"):aggregate(common.COUNT_AND_SUM),
   ["session count"] = keyed:session("100ms"):count(),
   ["session sum"] = keyed:session("100ms"):sum(),
   ["session min"] = keyed:session("100ms"):min(),
   ["session max"] = keyed:session("100ms"):max(),
   ["session avg"] = keyed:session("100ms"):avg(),
   ["session distinct"] = keyed:session("100ms"):distinct(),
   ["session list"] = keyed:session("100ms"):list(),
   ["session reduce"] = keyed:session("100ms"):reduce(common.add),
   ["session aggregate"] = keyed:session("100ms"):aggregate(common.COUNT_AND_SUM),
   ["update count"] = keyed:tumbling("200ms", UPDATE):count(),
   ["update sum"] = keyed:tumbling("200ms", UPDATE):sum(),
   ["update min"] = keyed:tumbling("200ms", UPDATE):min(),
   ["update max"] = keyed:tumbling("200ms", UPDATE):max(),
   ["update avg"] = keyed:tumbling("200ms", UPDATE):avg(),
   ["update distinct"] = keyed:tumbling("200ms", UPDATE):distinct(),
   ["update list"] = keyed:tumbling("200ms", UPDATE):list(),
   ["update reduce"] = keyed:tumbling("200ms", UPDATE):reduce(common.add),
   ["update aggregate"] = keyed:tumbling("200ms", UPDATE):aggregate(common.COUNT_AND_SUM),
}

return job
