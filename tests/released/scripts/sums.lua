-- Since 0.3.0. Open sums of fractions and of large numbers, and keys beyond 64 bits.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")

local timed, streams = common.timed(job), {}
for size, factor in pairs { large = 2 ^ 70, small = 0.125 } do
   local keyed = common.keyed(timed, function(e) return e.v * factor end)
   for _, kind in ipairs { "running", "session", "sliding", "tumbling" } do
      local sizes = ({ running = {}, session = { "100ms" }, sliding = { "300ms", "100ms" },
         tumbling = { "200ms" } })[kind]
      local name = kind .. " " .. size
      streams[name] = keyed[kind](keyed, unpack(sizes)):sum():named(kind .. "_" .. size)
         :map_values(function(sum) return sum / factor end)
   end
end

local IDS = { "100000000000000000000", "-123456789012345000000000", "1e30" }
streams["running ids"] = timed:map_to_pair(function(e) return mill.json.decode(IDS[e.k]), e.v end)
   :running():sum():named("ids"):map_to_pair(function(id, sum)
      for k, text in ipairs(IDS) do
         if tonumber(id) == tonumber(text) then return common.KEYS[k], sum end
      end
   end)
common.write(streams)

return job
