-- Goal: only windows with the same bounds wait for each other. Method: pairs of windows.
local half = require "half"
local window_sides = require "tidemill.operators.aggregates.window_sides"

local function obstacle(a, b)
   local chain = 'values:event_time("t"):key_by("k"):%s:count()'
   return window_sides.find_obstacle(half.last_node(chain:format(a)),
      half.last_node(chain:format(b)))
end

it("equal windows can wait", function()
   assert.is_nil(obstacle('tumbling("1h")', 'tumbling("60m")'))
   assert.is_nil(obstacle('sliding("1h", "5m")', 'sliding("1h", "5m")'))
end)

it("other sizes, other slides and sessions cannot", function()
   assert.is_string(obstacle('tumbling("1h")', 'tumbling("2h")'))
   assert.is_string(obstacle('sliding("1h", "5m")', 'tumbling("1h")'))
   assert.is_string(obstacle('session("1h")', 'session("1h")'))
end)
