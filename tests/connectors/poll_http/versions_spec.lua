-- Goal: the job says so if a version of a record comes after a later one. Method: an API by time of
-- change, whose replica shows a version that the job has not seen.
local simulation = require "tests.connectors.poll_http.simulation"

local function order(id, at) return ('{"id":%d,"updated_at":%d}'):format(id, 1.8e9 + at) end

--- The run, after the list has ended with each of some tails.
local function run_of(tails, is_reversed, is_once)
   local list = { is_reversed = is_reversed }
   for id = 1, 8 do list[id] = order(id, id - 100) end
   local options = { cursor = "updated_at", key = "id", overlap = "1m" }
   local run = simulation.run_of_list(options, list, 20)
   local pass, step = run.api.pass, 1
   local function show(tail) list[9], list[10] = tail[1], tail[2] end
   function run.api.pass(api, ms)
      pass(api, ms)
      if ms >= 10000 then step = math.min(step + 1, #tails) end
      show(tails[step])
   end
   show(tails[1])
   for _ = 1, is_once and #tails or 0 do
      run:once()
      run.api:pass(10000)
   end
   run:live(run.api.now + 60000)
   return run
end

for _, is_reversed in ipairs { false, true } do
   for _, is_once in ipairs { false, true } do
      local name = ("reversed %s, once %s"):format(is_reversed, is_once)

      it("an unknown older version is reported, " .. name, function()
         local run = run_of({ { order(9, -2) }, { order(9, -3) }, { order(9, -2) } }, is_reversed,
            is_once)
         assert.equal(order(9, -3), run.records[10])
         assert.matches('event_time%("updated_at"', run.warnings.stale_versions)
      end)

      it("a known one is not, nor is a late record, " .. name, function()
         local run = run_of({ { order(9, -3) }, { order(9, -1) }, { order(9, -3) },
            { order(10, -2), order(9, -1) } }, is_reversed, is_once)
         assert.equal(11, #run.records)
         assert.is_nil(run.warnings.stale_versions)
      end)
   end
end

it("it is reported also if the answer has the newest record", function()
   local newest = order(10, -1)
   local run = run_of { { order(9, -2), newest }, { order(9, -3), newest } }
   assert.matches("event_time", run.warnings.stale_versions)
end)

it("a deleted record with a time in the future makes no answer look stale", function()
   local run = run_of { { order(9, 86400) }, { order(10, 5) }, { order(10, 5), order(11, 15) } }
   assert.same({ 11, nil }, { #run.records, run.warnings.stale_versions })
end)
