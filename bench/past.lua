-- scripts/ads.lua in batches of 10,000 events, with the times of each batch: the workload past of
-- bench/README.md. With --set without=mail, views of that kind of ad do not count.
local mill = require "tidemill"

-- The past begins in 1970, where the virtual clock does.
local job = mill.job("past", { batch = "1s", keep = "40000d" })
local ads = mill.table(mill.arg("ads", "ads.csv"), { key = "ad_id", format = "csv" })
local without = mill.arg("without", "")

job:file_stream(mill.arg("input", "events"),
      { format = "json", max_records_per_batch = tonumber(mill.arg("records", "10000")) })
   :filter(function(e) return e.event_type == "view" and ads[e.ad_id] ~= nil end)
   :event_time("event_time", { max_delay = mill.arg("delay", "60s") })
   :filter(function(e) return without == "" or e.ad_type ~= without end)
   :map_to_pair(function(e) return ads[e.ad_id].campaign_id, 1 end)
   :tumbling(mill.arg("window", "10s"))
   :count()
   :to_files(mill.arg("output", "out"), { format = "json" })

job:on("batch_completed", function(info)
   print(("batch %.0f %.3f"):format(info.batch_time + info.total_delay, info.processing_delay))
end)

return job
