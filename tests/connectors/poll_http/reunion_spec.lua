-- Goal: no record of other data is given, wherever the job was, and records that change cost few
-- requests. Method: the mock, and a played API. passes_spec.lua replaces the data of a running job.
local simulation = require "tests.connectors.poll_http.simulation"

it("a pass that was killed does not go on with other data", function()
   for _, paging in ipairs { "link", "token", "opaque id", "id", "time and link" } do
      for _, is_falling in ipairs { false, true } do
         local api = simulation.plain_api { paging = paging, is_falling = is_falling, count = 200,
            size = 10, ties = 2, is_undated = true }
         local run = simulation.new(api)
         run:live(math.huge, 25)
         local count = #run.records
         assert(count > 0 and count < 200, count)
         api:replace()
         run:once()
         assert.same({ true, count }, { run.is_refused, #run.records }, api:describe())
      end
   end
end)

it("records whose state changes soon after they come are the same data", function()
   local run
   run = simulation.new(simulation.played_api({ cursor = "id", parameter = "p" }, function(path)
      local texts, last = {}, 10 + 3 * math.floor((run.api.now - 1.8e12) / 10000)
      for n = tonumber(path:match("p=(%d+)") or 0) + 1, last do
         texts[#texts + 1] = ('{"id":%d,"paid":%s}'):format(n, n < last - 2)
      end
      return "[" .. table.concat(texts, ",") .. "]"
   end))
   run:live(run.api.now + 1000000)
   assert.same({}, run.warnings)
   assert(#run.records > 300 and run.api.requests < 220, run.api.requests)
end)
