-- Follows the four tables of pgbench (postgres_changes.py).
--   rows     keeps their rows, and prints only the branches
--   rollup   also sums the accounts' balances for each branch
local mill = require "tidemill"

local job = mill.job("changes", { batch = mill.arg("batch", "1s"), workers = 1 })
local variant = mill.arg("variant")
local bank = job:postgres { url = mill.arg("url"), slot = variant }

for _, name in ipairs { "accounts", "tellers", "history", "branches" } do
   local rows = bank:table("pgbench_" .. name)
   if name == "accounts" and variant == "rollup" then
      rows:map_keys("bid"):running():sum("abalance"):to_stdout()
   elseif name == "branches" and variant == "rows" then
      rows:updates():map_values("bbalance"):to_stdout()
   else
      rows:updates():filter(function() return false end):to_stdout()
   end
end

return job
