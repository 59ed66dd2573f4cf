-- Since 0.3.0. Windows whose smallest, largest and best values are 64-bit integers.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")

local BASES = { -2LL ^ 60, 2LL ^ 60, 18446744073709551600ULL }
local ids = common.keyed(common.timed(job), function(e) return BASES[e.k] + e.v end)
local WINDOWS = {
   tumbling = function() return ids:tumbling("200ms") end,
   sliding = function() return ids:sliding("300ms", "100ms") end,
   session = function() return ids:session("100ms") end,
   running = function() return ids:running() end,
}

local streams = {}
for name, windows in pairs(WINDOWS) do
   streams[name .. " min"] = windows():min()
   streams[name .. " max"] = windows():max()
   streams[name .. " top"] = windows():top(2)
   streams[name .. " ties"] = windows():top(2, nil, { ties = true })
   streams[name .. " ends"] = windows():summarize { min = mill.min(), max = mill.max() }
end
common.write(streams)

return job
