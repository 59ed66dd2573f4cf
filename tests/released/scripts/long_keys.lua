-- Since 0.3.0. States whose keys have more than 64 bits, which 0.3.0 has rounded.
local mill = require "tidemill"

local job = mill.job("job")
local events = job:file_stream("in", { format = "json" }):event_time("t", { max_delay = "1m" })
local by_sim = events:key_by("sim")

by_sim:running():count():named("running"):to_stdout()
by_sim:tumbling("1d"):count():named("window"):to_stdout()
by_sim:session("1h"):count():named("session"):to_stdout()
by_sim:map_with_state(function(_, _, state) state:update(1) end):named("calls"):to_stdout()
by_sim:join(by_sim, { within = "1h" }):named("join"):to_stdout()
events:drop_duplicates("sim"):named("once"):to_stdout()
events:key_by(function(e) return { "a", e.sim } end):running():count():named("list"):to_stdout()
events:key_by("id"):tumbling("1d"):count_distinct("sim"):named("distinct"):to_stdout()
events:key_by("id"):running():count():named("exact"):values():to_files("out")

return job
