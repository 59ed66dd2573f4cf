-- Goal: a source that has caught up rests. Method: the mock counts requests, idle and busy.
local simulation = require "tests.connectors.poll_http.simulation"

it("`every` bounds the requests once it has caught up", function()
   for _, paging in ipairs { "link", "token", "feed", "opaque id", "id", "time",
      "time and link" } do
      for _, is_falling in ipairs { false, paging ~= "feed" and paging ~= "time" } do
         local api = simulation.plain_api { paging = paging, is_falling = is_falling, count = 200,
            size = 25, ties = 2 }
         api.options.every = "2s"
         local run = simulation.new(api)
         run:live(api.now + 30000)
         for _, most in ipairs { 1.3, 2.5 } do
            local before = api.requests
            run:live(api.now + 120000)
            assert(api.requests - before <= 60 * most, api:describe() .. api.requests - before)
            api.is_busy = true
         end
      end
   end
end)
