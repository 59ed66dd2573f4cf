-- Since 0.3.0. Windows and sessions that have given their results, and stay for late records.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local keyed = common.keyed(common.timed(job))
local CORRECT = { correct_for = "2s" }

keyed:tumbling("200ms", CORRECT):list():to_files("out/tumbling list")
keyed:sliding("300ms", "100ms", CORRECT):sum():to_files("out/sliding sum")
keyed:session("100ms", CORRECT):count():to_files("out/session count")
keyed:session("100ms", CORRECT):list():to_files("out/session list")

return job
