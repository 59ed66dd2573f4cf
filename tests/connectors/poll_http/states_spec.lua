-- Goal: a record without a key or a time comes again if it leaves the list and returns.
-- Method: lists of doors and alerts, of one page and of several.
local simulation = require "tests.connectors.poll_http.simulation"

for _, case in ipairs { { "door", 5 }, { "id", 5 }, { "door", 25 }, { "id", 25 } } do
   local name, count = case[1], case[2]
   it(("a state that returns comes again, among %d with a field %s"):format(count, name), function()
      local list = {}
      for n = 1, count do list[n] = ('{"%s":"d%x","open":0}'):format(name, n * 7919 % 101) end
      local run = simulation.run_of_list({}, list, 10)
      run:once()
      for round = 1, 6 do
         list[count - 2] = list[count - 2]:gsub('"open":%d', '"open":' .. round % 2)
         assert.equal(list[count - 2], run:once())
      end
   end)
end

it("an alert that clears and fires again comes again", function()
   local list = { '{"id":"disk"}' }
   local run = simulation.run_of_list({}, list, 10)
   run:once()
   list[1] = nil
   run:once()
   list[1] = '{"id":"disk"}'
   assert.equal(list[1], run:once())
end)

local function alerts(count, is_reversed)
   local list = { is_reversed = is_reversed }
   local run = simulation.run_of_list({}, list, 10)
   for n = 1, count do
      list[n] = ('{"alert":"a%x"}'):format(n * 7919 % 1009)
      if n >= count - 1 then run:live(run.api.now + 60000) end
   end
   return list, run
end

it("rests again after an alert has returned at the end", function()
   local list, run = alerts(35)
   table.insert(list, table.remove(list, 3))
   run:live(run.api.now + 300000)
   local requests = run.api.requests
   run:live(run.api.now + 1000000)
   assert.equal(36, #run.records)
   assert.is_true(run.api.requests - requests < 200)
end)

it("says that a returning alert may be missed, if sweeps cannot follow the list", function()
   for count, is_reversed in pairs { [35] = true, [95] = false } do
      local list, run = alerts(count, is_reversed)
      assert.same({}, run.warnings)
      table.insert(list, table.remove(list, 3))
      run:live(run.api.now + 300000)
      assert.matches("returns soon", run.warnings.equal_records)
   end
end)

it("a record with a nested time does not come again after an empty answer", function()
   local record = '{"id":1,"meta":{"at":"Wed, 01 May 2024 10:00:00 GMT"}}'
   local list = { record }
   local run = simulation.run_of_list({}, list, 10)
   run:once()
   list[1] = nil
   run:once()
   list[1] = record
   assert.equal("", run:once())
end)

it("a large number is no time, unless its name says so", function()
   for field, count in pairs { ['"limit":2147483648'] = 3, ['"phone":"2125550123"'] = 3,
      ['"ts":1700000000'] = 1, ['"firedAt":"1700000000000"'] = 1, ['"closed":1700000000'] = 1,
      ['"bytes_used":1700000000'] = 3 } do
      local list = {}
      local run = simulation.run_of_list({}, list, 10)
      for round = 1, 6 do
         list[1] = round % 2 == 1 and ('{"alert":"disk","labels":{%s}}'):format(field) or nil
         run:once()
      end
      assert.equal(count, #run.records, field)
   end
end)

it("says so if a record returns with the same time, which may be that of its rule", function()
   for _, count in ipairs { 5, 25 } do
      local list, form = {}, '{"alert":"a%x","rule":{"created":"2024-01-01T00:00:00Z"}}'
      for n = 1, count do list[n] = form:format(n * 7919 % 1009) end
      local run = simulation.run_of_list({}, list, 10)
      run:once()
      local alert = table.remove(list, 3)
      for _ = 1, 3 do run:once() end
      assert.same({}, run.warnings)
      table.insert(list, 3, alert)
      assert.equal("", run:once())
      assert.matches("repeats = true", run.warnings.equal_records)
      run.warnings = {}
      run:once()
      assert.same({}, run.warnings)
   end
end)

it("a status page with a constant time gives each answer, and no warning", function()
   local up = 0
   local run = simulation.new(simulation.played_api({}, function()
      up = 1 - up
      return ('{"up":%d,"started_at":"2024-01-01T00:00:00Z"}'):format(up)
   end))
   for _ = 1, 4 do run:once() end
   assert.same({ 4, {} }, { #run.records, run.warnings })
end)
