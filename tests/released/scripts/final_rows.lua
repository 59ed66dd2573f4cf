-- Since 0.5.0. What aggregates keep of closed windows, and extremes that are strings or lists.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local events = common.timed(job):key_by("k")
local sums = events:tumbling("200ms", { emit = "update" }):sum("v")

local function text(e) return ("v%02d"):format(e.v) end
local function list(e) return { e.v, e.id } end

sums:running():summarize { max = mill.max(), first = mill.first() }:to_files("summaries")
sums:running():top(2):to_files("tops")
sums:running():reduce(common.add):to_files("folds")
events:running():max(text):to_files("texts")
events:running():summarize { min = mill.min(list) }:to_files("lists")
events:running():top(1, list):map_values(function(best) return best[1].id end):to_files("ids")

return job
