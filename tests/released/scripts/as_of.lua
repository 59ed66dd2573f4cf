-- Since 0.5.0. The versions of a table before join_latest, and a join whose sides wait differently.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local numbers = common.keyed(common.timed(job))
local rows = numbers:latest { ttl = "500ms" }:filter(function(_, v) return v % 3 > 0 end)
local moved = rows:map_to_pair(function(k, v) return k, v + 1 end)

local function sides(v) return { v.left, v.right or -1 } end

common.write {
   same = numbers:map_values(function(v) return -v end):join_latest(rows):map_values(sides),
   moved = numbers:join_latest(moved):map_values(sides),
   later = numbers:left_outer_join(numbers, { within = { "1ms", "200ms" } }):map_values(sides),
}

return job
