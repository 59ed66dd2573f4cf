-- Since 0.4.0. A position of job:poll_http in the middle of the last page.
local mill = require "tidemill"

local job = mill.job("job")

job:poll_http { url = mill.secret("API") }:to_files("out")

return job
