-- Goal: timers are doubted only where records have the times of closed windows. Method: the nodes
-- of scripts. The warnings: tests/operators/state/timers.case.
local early_timers = require "tidemill.operators.state.early_timers"
local half = require "half"

local HEAD = 'local keyed = values:event_time("t"):key_by("k") '
   .. 'local counts = keyed:tumbling("1m"):count() '

it("it finds the windows through other steps, but not behind a table", function()
   for text, wanted in pairs {
      ["counts:map_values(tostring):in_time_order()"] = "tumbling_count",
      ["counts:join(keyed:latest())"] = "tumbling_count",
      ["counts:union(counts)"] = "tumbling_count",
      ["counts:union(keyed)"] = "none",
      ["keyed:join(counts:map_to_pair(print):latest())"] = "none",
      ["keyed:tumbling('1m', { emit = 'update' }):count():updates()"] = "none",
   } do
      local found = early_timers.find_windows(half.last_node(HEAD .. text))
      assert.equal(wanted, found and found.kind or "none", text)
   end
end)

it("a timeout of whole windows is right", function()
   for timeout, count in pairs { ["2m"] = 0, ["90s"] = 1 } do
      local text = 'counts:map_with_state(print, { order = "time", timeout = %q })'
      assert.equal(count, #half.last_node(HEAD .. text:format(timeout)).job.doubts)
   end
end)
