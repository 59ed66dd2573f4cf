-- Since 0.4.0. Trailing windows: small ones, and those with pages and members.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local events = common.keyed(common.timed(job), function(e) return e end)

local function long_id(e) return ("x"):rep(400) .. e.id % 40 end
local function with_id(row) return { row.record.id, row.result } end

common.write {
   all = events:over("600ms"):summarize {
      n = mill.count(), sum = mill.sum("v"), avg = mill.avg("v"), low = mill.min("v"),
      high = mill.max("v"), first = mill.first("id"), last = mill.last("id"),
      few = mill.distinct("v"), many = mill.distinct(long_id),
   }:map_values(with_id),
   ewma = events:ewma("100ms", "v"):map_values(function(row)
      return { row.record.id, ("%.6f"):format(row.result) }
   end),
}

return job
