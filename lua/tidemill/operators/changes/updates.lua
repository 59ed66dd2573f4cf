--- updates: each new version of a changing row, as an event. Loops get only new versions, so it
--- writes no code; the planner keeps refreshed rows and nulls from it (compile/ledgers.lua). Only a
--- ledger knows which versions the clock has made, so such rows go through a stage.
local changes = require "tidemill.operators.changes.changes"
local inference = require "tidemill.operators.changes.inference"

return {
   gives = "same",
   gives_events = true,
   method = function(stream)
      if (stream.node.changes or {}).awaits then return nil, changes.add_versions(stream) end
      -- With the same place, unnamed operators after it keep their states.
      return { event = inference.time_of(stream.node), keeps_place = true, is_report = true }
   end,
   write = function() end,
}
