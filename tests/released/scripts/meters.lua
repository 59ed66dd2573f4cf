-- Since 0.4.0. Latest readings, held ones, and windows with pieces, of which some were given.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local pairs_of = common.keyed(common.timed(job))
local GAP, LINE = { max_gap = "150ms" }, { max_gap = "150ms", between = "line" }
local MS, ROLLS = { max_gap = "150ms", unit = "1ms" }, { max_gap = "150ms", rolls_over_at = 16 }
local function is_high(v) return v > 8 end

local streams = {}
local function add(name, results)
   streams[name] = results:map_values(function(x) return math.floor(x * 8 + 0.3183) end)
end

add("tumbling increase", pairs_of:tumbling("200ms"):increase(ROLLS))
add("tumbling rate", pairs_of:tumbling("200ms"):rate(GAP))
add("tumbling time_avg", pairs_of:tumbling("200ms"):time_avg(LINE))
add("tumbling integral", pairs_of:tumbling("200ms"):integral(MS))
add("tumbling time_in", pairs_of:tumbling("200ms"):time_in(is_high, MS))
add("sliding increase", pairs_of:sliding("300ms", "100ms"):increase(ROLLS))
add("sliding rate", pairs_of:sliding("300ms", "100ms"):rate(GAP))
add("sliding time_avg", pairs_of:sliding("300ms", "100ms"):time_avg(LINE))
add("sliding integral", pairs_of:sliding("300ms", "100ms"):integral(MS))
add("sliding time_in", pairs_of:sliding("300ms", "100ms"):time_in(is_high, MS))
add("mixed", pairs_of:tumbling("200ms"):summarize { up = mill.increase(ROLLS), n = mill.count() }
   :map_values(function(row) return (row.up or 0) + 1000 * row.n end))
common.write(streams)

return job
