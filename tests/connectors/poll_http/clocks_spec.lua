-- Goal: a known id with a later time is a new record, whatever the name of the time. Method: a log
-- that keeps fewer records than there are devices, so that it never lists an id twice.
local simulation = require "tests.connectors.poll_http.simulation"

for _, is_reversed in ipairs { false, true } do
   for _, key in ipairs { "id", false } do
      it(("devices report in turn, reversed %s, key %s"):format(is_reversed, key), function()
         local list, count = { is_reversed = is_reversed }, 0
         local run = simulation.run_of_list({ key = key or nil }, list, 10)
         for round = 1, 30 do
            for _ = 1, round == 1 and 25 or round == 5 and 14 or 2 do
               count = count + 1
               list[#list + 1] = ('{"id":"d%x","ts":%d}'):format(count % 28 * 7919, 1.7e9 + count)
               if list[26] then table.remove(list, 1) end
            end
            run:live(run.api.now + 20000)
         end
         assert.equal(count, #run.records)
         assert.is_nil(run.warnings.repeated_records)
      end)
   end
end

it("an edit that leaves the time as it was is no new record", function()
   local list = { is_reversed = true }
   local run = simulation.run_of_list({ key = "id" }, list, 10)
   for n = 1, 40 do
      list[n] = ('{"id":%d,"ts":%d,"likes":0}'):format(n, 1.7e9 + n)
      if n > 20 then
         list[n - 1] = list[n - 1]:gsub('"likes":0', '"likes":1')
         run:live(run.api.now + 20000)
      end
   end
   assert.equal(40, #run.records)
   assert.same({}, run.warnings)
end)

it("a time that is extended in its place is no time of change", function()
   local list = {}
   for n = 1, 8 do list[n] = ('{"id":%d,"expires":%d}'):format(n, 1.7e9 + n) end
   local run = simulation.run_of_list({ key = "id" }, list, 10)
   run:once()
   list[3] = '{"id":3,"expires":1700000099}'
   assert.equal("", run:once())
   assert.same({}, run.warnings)
end)
