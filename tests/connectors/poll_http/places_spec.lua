-- Goal: a shift of the pages is not taken for twins, nor twins for a shift. Method: lists with the
-- newest first, which grow at a chosen request.
local simulation = require "tests.connectors.poll_http.simulation"

local function add(list, count)
   for n = #list + 1, #list + count do list[n] = ('{"time":%d}'):format(1.7e9 + n) end
end

it("records that a shift of several pages brings back come once", function()
   for count = 1, 35 do
      local list = { is_reversed = true }
      local run = simulation.run_of_list({}, list, 10)
      add(list, 60)
      function list.on_request(at) add(list, at == 10 and #list == 60 and count or 0) end
      run:live(run.api.now + 60000)
      assert.equal(#list, #run.records)
      assert.same({}, run.warnings)
   end
end)

it("twins on both sides of a seam both come", function()
   local list = { is_reversed = true }
   add(list, 30)
   list[21] = list[20]
   local run = simulation.run_of_list({}, list, 10)
   run:once()
   assert.equal(30, #run.records)
end)

it("a twin of the newest record comes, if new records push that to the next page", function()
   local list = { is_reversed = true }
   add(list, 30)
   local run = simulation.run_of_list({}, list, 10)
   run:live(run.api.now + 60000)
   list[31] = list[30]
   add(list, 9)
   run:live(run.api.now + 60000)
   assert.equal(40, #run.records)
end)

it("the deletion of the newest record is no sign of twins", function()
   local list = { is_reversed = true }
   add(list, 30)
   local run = simulation.run_of_list({}, list, 10)
   run:live(run.api.now + 60000)
   list[30] = '{"time":1700000099}'
   run:live(run.api.now + 60000)
   assert.equal(31, #run.records)
   assert.same({}, run.warnings)
end)
