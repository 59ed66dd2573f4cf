-- Since 0.1.0. Rows that wait for files, standard output and a function.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job", { allow = { "io" } })
local ids = common.events(job):map(function(e) return e.id end)

ids:to_files("out")
ids:to_files("rolled", { roll = "1h" })
ids:save_as_text_files("saved/ids", "txt")
ids:map(function(id) return "print " .. id end):print(100)
ids:map(function(id) return "small " .. id end):to_stdout { format = "text" }
-- So many bytes wait in a file, not in the store.
ids:map(function(id) return "large " .. id .. (" "):rep(3000) end):to_stdout()
ids:for_each_batch(function(rows)
   local file = assert(io.open("called", "a"))
   for id in rows:each() do file:write(id, "\n") end
   file:close()
end)

return job
