-- Since 0.1.0. A log that grows, is rotated and is packed.
local mill = require "tidemill"

local job = mill.job("job")

job:text_file_stream("in"):to_files("out", { format = "text" })

return job
