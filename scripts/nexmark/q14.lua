-- Nexmark q14: dear bids, the time of day at which they came, and how many c they have.
local mill = require "tidemill"
local job = mill.job("nexmark_q14")

local function time_of_day(h)
   return h >= 8 and h < 19 and "dayTime" or (h < 7 or h >= 20) and "nightTime" or "otherTime"
end

job:file_stream(mill.arg("input", "events"), { format = "json", order = "name" })
   :filter(function(e) return e.type == "bid" end)
   :filter(function(e) return 0.908 * e.price > 1000000 and 0.908 * e.price < 50000000 end)
   :map(function(e)
      return mill.with(mill.pick(e, "auction", "bidder", "dateTime", "extra"), {
         price = 0.908 * e.price, bidTimeType = time_of_day(e.dateTime / 3600000 % 24),
         c_counts = select(2, e.extra:gsub("c", "")) })
   end):to_stdout()

return job
