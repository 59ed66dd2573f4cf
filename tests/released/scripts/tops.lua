-- Since 0.1.0. Each window with top, of each kind of value.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local shapes = common.shapes(common.timed(job))
local UPDATE = { emit = "update" }

local streams = {}
for _, name in ipairs(common.SHAPE_NAMES) do
   local keyed, rank = shapes[name][1], shapes[name][2]
   streams["tumbling " .. name] = keyed:tumbling("200ms"):top(2, rank)
   streams["sliding " .. name] = keyed:sliding("300ms", "100ms"):top(2, rank)
   streams["session " .. name] = keyed:session("100ms"):top(2, rank)
   streams["update " .. name] = keyed:tumbling("200ms", UPDATE):top(2, rank)
end
common.write(streams)

return job
