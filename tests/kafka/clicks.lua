-- The job of clicks.py: states, windows, windows of windows, and a join in time.
local mill = require "tidemill"

local VERSION = 1
local brokers, name = mill.arg("brokers"), mill.arg("name")

local job = mill.job("clicks", {
   batch = "300ms", workers = 2,
   cluster = {
      brokers = brokers, id = name, session_timeout = "6s", standby = mill.arg("standby") == "yes",
   },
})

local events = job:kafka { brokers = brokers, topics = name .. "-in", format = "json" }
   :event_time("time", { max_delay = "2s", idle = "1d" })
   :filter(function(e) return e.kind ~= "end" end)

local function write(kind, stream)
   stream:to_kafka { brokers = brokers, topic = name .. "-out", id = kind, headers = { of = kind } }
end

local function ids_of(kind)
   return events:filter(function(e) return e.kind == kind end)
      :map_to_pair(function(e) return e.ad, e.id end)
end

local words = events:flat_map(function(e) return e.words end)
   :map_to_pair(function(word) return word, 1 end)

write("totals", words:reduce_by_key(mill.sum):map_with_state(function(word, n, total)
   total:update((total:get() or 0) + n)
   return word, { n, total:get() }
end, { gives = "pairs" }):named("totals"))

-- Each event, with the one before it in its partition, and the script on each side of the shuffle.
write("chain", events:map_to_pair(function(e) return e.partition, { e.id, VERSION } end)
   :map_with_state(function(partition, event, last)
      local before = last:get() or 0
      last:update(event[1])
      return partition, { before, event[1], event[2], VERSION }
   end, { gives = "pairs" }):named("chain"))

local counts = words:tumbling("5s"):count()
write("counts", counts)
write("sums", counts:map_to_pair(function(word, n) return #word, n end):sliding("20s", "10s"):sum())

write("joined", ids_of("view"):left_outer_join(ids_of("click"), { within = "3s" })
   :map_values(function(ids) return { ids.left, ids.right or 0 } end))

return job
