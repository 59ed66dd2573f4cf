-- A small state for each of 5,000 vehicles, in the order of time: a row when a trip ends.
local mill = require "tidemill"
local job, input = mill.job("trips"), mill.arg("input")

local function follow(vehicle, e, state, emit)
   local trip = state:get()
   if e.speed > 0 then
      trip = trip or { start = e.ts, km = 0, top = 0, lat = e.lat, lon = e.lon }
      trip.km = trip.km + mill.distance_km(trip.lat, trip.lon, e.lat, e.lon)
      trip.lat, trip.lon, trip.top = e.lat, e.lon, math.max(trip.top, e.speed)
      state:update(trip)
   elseif trip then
      emit { vehicle = vehicle, start = trip.start, stop = e.ts, km = trip.km, top = trip.top }
      state:remove()
   end
end

job:file_stream(input .. "vehicles", { format = "json" }):event_time("ts", { max_delay = "10s" })
   :key_by("vehicle"):map_with_state(follow, { order = "time" }):to_files(mill.arg("output"))

return job
