-- Goal: the order of a list without ids or times shows in where it grows. Method: played APIs.
local simulation = require "tests.connectors.poll_http.simulation"

local function numbered(count)
   local list = {}
   for n = 1, count do list[n] = ('{"n":%d}'):format(n) end
   return list
end

it("learns from a new record that the newest come first", function()
   local list = numbered(21)
   local run = simulation.run_of_list({}, list, 2)
   run:live(run.api.now + 60000)
   for n = 22, 26 do table.insert(list, 1, ('{"n":%d}'):format(n)) end
   run:live(run.api.now + 60000)
   assert.same({ 26, {} }, { #run.records, run.warnings })
end)

it("is not misled for good by a late record at the head", function()
   local list = numbered(5)
   local run = simulation.run_of_list({}, list, 2)
   run:once()
   table.insert(list, 1, '{"n":0}')
   for n = 6, 400 do
      if n % 50 == 6 then run:live(run.api.now + 30000) end
      list[n + 1] = ('{"n":%d}'):format(n)
   end
   run:live(run.api.now + 30000)
   assert.equal(401, #run.records)
end)

it("a changed record on the first page does not make it read the whole list", function()
   local list = {}
   for n = 1, 600 do list[n] = ('{"order":"o%d","step":0}'):format(n) end
   local run = simulation.run_of_list({}, list, 20)
   run:live(run.api.now + 20000)
   local pass, requests = run.api.pass, run.api.requests
   function run.api.pass(api, ms)
      pass(api, ms)
      list[4] = ('{"order":"o4","step":%d}'):format((api.now - 1.8e12) / 10000)
   end
   run:live(run.api.now + 200000)
   assert.is_true(run.api.requests - requests < 200)
end)
