-- The jobs of ads.lua and changes.lua, whole or cut in two at one of the places that `cross` names.
local mill = require "tidemill.v2"

local half, cut_at = mill.arg("half"), mill.arg("cut") -- half: "writer", "reader" or "whole"
local job = mill.job("cuts")
local is_cut = false

--- The reader replaces a stream at the cut with a source. No output then needs the steps before.
local function cross(name, stream, holds, folder)
   if name ~= cut_at then return stream end
   folder, is_cut = mill.arg("link") .. "/" .. (folder or name), true
   if half == "reader" then return job:file_stream(folder, { format = "stream", holds = holds }) end
   stream:to_files(folder, { format = "stream" })
   return stream
end

local function ads(events)
   local campaigns = mill.table(mill.arg("ads"), { key = "ad_id", format = "csv" })
   local views = cross("events", events:event_time("event_time", { max_delay = "60s" }),
         "records time")
      :filter(function(e) return e.event_type == "view" and campaigns[e.ad_id] ~= nil end)
      :map_to_pair(function(e) return campaigns[e.ad_id].campaign_id, 1 end)
   local seconds = cross("views", views, "pairs time"):tumbling("1s"):count()
   return cross("seconds", seconds, "pairs time tumbling=1s"):tumbling("10s"):sum()
end

local function changes(events)
   local function table_of(name)
      return cross("tables", events:debezium { key = "id", table = name }, "pairs changes", name)
   end
   local joined = table_of("orders"):map_keys("customer"):join(table_of("customers"))
      :map_to_pair(function(_, v) return v.right.country, v.left.cents end)
   return cross("joined", joined, "pairs changes ids")
      :running():summarize { orders = mill.count(), cents = mill.sum() }
end

local events = job:file_stream(mill.arg("input"), { format = "json" })
local results = ({ ads = ads, changes = changes })[mill.arg("job")](events)
if half ~= "writer" or not is_cut then results:to_files(mill.arg("output")) end

return job
