-- Nexmark q22: the first three folders in the address of each bid.
local mill = require "tidemill"
local job = mill.job("nexmark_q22")

job:file_stream(mill.arg("input", "events"), { format = "json", order = "name" })
   :filter(function(e) return e.type == "bid" end)
   :map(function(e)
      return mill.with(mill.pick(e, "auction", "bidder", "price", "channel"),
         {
         dir1 = mill.field(e.url, 4, "/"), dir2 = mill.field(e.url, 5, "/"),
         dir3 = mill.field(e.url, 6, "/") })
   end)
   :to_stdout()

return job
