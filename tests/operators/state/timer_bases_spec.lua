-- Goal: each call of wake_at gets the basis of its own time, and only where the batch time is read.
-- Method: the function runs with a state whose wake_at asks as State:wake_at does.
local half = require "half"
local summary = require "tidemill.analysis.summary"
local timer_bases = require "tidemill.operators.state.timer_bases"
local wake_times = require "tidemill.analysis.wake_times"

local function finder(body, before)
   local node = half.last_node(("values%s:map_to_pair(print):map_with_state(function(_, e, state)"
      .. "\n%s\nend)"):format(before or "", body))
   return timer_bases.finder(summary.of(node.fn), node, { lead_ms = 5 }), node
end

it("calls of different bases are told apart by their lines", function()
   local find, node = finder [[
      state:wake_at(mill.now() + 5, "clock")
      state:wake_at(e.due, "record")
      state:wake_at(mill.now(), "a") state:wake_at(e.due, "b")
      return state:wake_at(state.time + 5, "call")]]
   local found = {}
   node.fn("k", { due = 1 }, { time = 1, wake_at = function(_, _, name)
      found[name] = find(false)
   end })
   assert.same({ clock = wake_times.CLOCK, record = wake_times.OTHER, a = wake_times.OTHER,
      b = wake_times.OTHER, call = wake_times.TIMER }, found)
end)

it("nothing is asked in event time, or without the batch time", function()
   assert.is_function((finder "state:wake_at(mill.now())"))
   assert.is_nil((finder("state:wake_at(mill.now())", ":event_time('time')")))
   assert.is_nil((finder "state:update(mill.now()) state:wake_at(state.time)"))
end)
