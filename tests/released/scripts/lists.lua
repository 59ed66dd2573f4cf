-- Since 0.1.0. Each window with list, of each kind of value.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local shapes = common.shapes(common.timed(job))
local UPDATE = { emit = "update" }

local streams = {}
for _, name in ipairs(common.SHAPE_NAMES) do
   local keyed = shapes[name][1]
   streams["tumbling " .. name] = keyed:tumbling("200ms"):list()
   streams["sliding " .. name] = keyed:sliding("300ms", "100ms"):list()
   streams["session " .. name] = keyed:session("100ms"):list()
   streams["update " .. name] = keyed:tumbling("200ms", UPDATE):list()
end
common.write(streams)

return job
