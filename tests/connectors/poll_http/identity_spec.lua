-- Goal: records are told apart, also if they share an id. Method: played APIs.
local simulation = require "tests.connectors.poll_http.simulation"

it("each version of a key in a feed comes once", function()
   local list = {}
   for n = 1, 200 do list[n] = ('{"id":%d,"n":%d}'):format(n % 90, n) end
   local run = simulation.new(simulation.played_api({ key = "id" }, function(path)
      local at = tonumber(path:match("after=(%d+)") or 0)
      local last = math.min(at + 20, #list)
      return "[" .. table.concat(list, ",", at + 1, last) .. "]",
         { link = ("<?after=%d>; rel=next"):format(last) }
   end))
   for calls = 10, 60, 3 do run:live(run.api.now + 20000, calls) end
   run:live(run.api.now + 300000)
   assert.same(list, run.records)
end)

it("an id that comes on several pages is no name", function()
   for _, is_reversed in ipairs { false, true } do
      local list = { is_reversed = is_reversed }
      local run = simulation.run_of_list({}, list, 20)
      for _, count in ipairs { 90, 120, 150 } do
         for n = #list + 1, count do
            list[n] = ('{"id":"s%d","time":%d}'):format(n % 30, 1.7e9 + n)
         end
         run:live(run.api.now + 30000)
      end
      assert.same({ 150, {} }, { #run.records, run.warnings })
   end
end)
