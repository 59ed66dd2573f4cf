-- Impressions joined with their clicks by UUID, within ten minutes.
local mill = require "tidemill"
local job, input = mill.job("clicks"), mill.arg("input")

local function read(folder, key)
   return job:file_stream(input .. folder, { format = "json" })
      :event_time("ts", { max_delay = "10s" }):key_by(key)
end

read("impressions", "id"):join(read("clicks", "impression"), { within = "10m" })
   :map(function(id, v)
      return { impression = id, campaign = v.left.campaign, bid = v.left.bid, user = v.right.user,
         after_ms = v.right.ts - v.left.ts }
   end):to_files(mill.arg("output"))

return job
