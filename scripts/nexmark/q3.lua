-- Nexmark q3: who sells things of category 10 in three states.
local mill = require "tidemill"
local job = mill.job("nexmark_q3")

local events = job:file_stream(mill.arg("input", "events"), { format = "json", order = "name" })
   :event_time("dateTime", { max_delay = "4s" })
local sellers = events
   :filter(function(e) return e.type == "person" and mill.contains("OR ID CA", e.state) end)
   :key_by(function(e) return e.id end)

events:filter(function(e) return e.type == "auction" and e.category == 10 end)
   :key_by(function(e) return e.seller end)
   :join(sellers, { within = "1h" })
   :map(function(_, v)
      return { name = v.right.name, city = v.right.city, state = v.right.state, id = v.left.id }
   end)
   :to_stdout()

return job
