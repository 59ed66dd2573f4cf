-- Moving averages of prices, and trades whose price is far from the recent ones.
--
--   tidemill run --once scripts/trades.lua
--
-- input   a folder of CSV files, header time,symbol,price,volume (data/trades/)
-- output  a folder for JSON rows, in averages/ and outliers/; else they are printed
--
-- Each minute gives a symbol's average price over five minutes, weighted by volume. Outliers are
-- judged by medians, because one wild price would widen a standard deviation and hide the next.
local mill = require "tidemill.v2"

local RECENT = 21 -- trades with which a price is compared
local SPREADS = 8 -- an outlier is so many median deviations from their median
local SPREAD_MIN = 0.001 -- of the price: after equal prices, a small step is no outlier
local output, ROLL = mill.arg("output"), { roll = "10m" }

local job = mill.job("trades", { batch = "1s" })

local function median_distance(prices, from)
   local distances = {}
   for i, price in ipairs(prices) do distances[i] = math.abs(price - from) end
   table.sort(distances)
   return distances[(RECENT + 1) / 2]
end

local function find_outliers(symbol, trade, state, emit)
   local prices = state:get() or {}
   if #prices == RECENT then
      local median = median_distance(prices, 0)
      local spread = math.max(median_distance(prices, median), SPREAD_MIN * median)
      if math.abs(trade.price - median) > SPREADS * spread then
         emit { symbol = symbol, time = trade.time, price = trade.price, median = median }
      end
      table.remove(prices, 1)
   end
   prices[#prices + 1] = trade.price
   state:update(prices)
end

local trades = job:file_stream(mill.arg("input", mill.beside("data/trades/")),
      { format = "csv", types = { price = "number", volume = "number" } })
   :event_time("time", { max_delay = "2s" })
   :map_to_pair(function(t)
      assert(t.price > 0 and t.volume > 0, "price and volume must be positive")
      return t.symbol, { time = t.time, price = t.price, volume = t.volume }
   end)

local averages = trades:sliding("5m", "1m")
   :summarize { paid = mill.sum(function(t) return t.price * t.volume end),
      volume = mill.sum("volume") }:named("sums")
   :map_values(function(sums) return math.floor(sums.paid / sums.volume * 1e4 + 0.5) / 1e4 end)

local outliers = trades:map_with_state(find_outliers):named("prices")

if output then averages:to_files(output .. "/averages", ROLL) else averages:print(100) end
if output then outliers:to_files(output .. "/outliers", ROLL) else outliers:print(100) end

job:test("a large trade weighs more in the average", function(t)
   t:input("time,symbol,price,volume", "241000,A,10,3", "242000,A,20,1")
   t:advance()
   local rows = {}
   for i = 0, 4 do rows[i + 1] = { "A", 12.5, { start_ms = i * 6e4, end_ms = (i + 5) * 6e4 } } end
   t:expect(rows)
end)

job:test("one outlier does not hide the next", function(t)
   t:input("time,symbol,price,volume")
   for i = 1, RECENT do t:input(i .. ",A,100,1") end
   t:input("30,A,1000,1", "31,A,100.5,1", "32,A,95,1")
   t:advance()
   t:expect({ { symbol = "A", time = "30", price = 1000, median = 100 },
      { symbol = "A", time = "32", price = 95, median = 100 } }, 2)
end)

return job
