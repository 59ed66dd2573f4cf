-- Goal: a backlog that the position cannot remember comes once, whatever was read before it.
-- Method: an API grows while the job is stopped. BACKLOG_SEEDS=1-1000 chooses the mock's seeds.
local simulation = require "tests.connectors.poll_http.simulation"

local SIZE = 250
local PAGINGS = { links = {}, values = { cursor = "time", key = "id" } }

local function grow(list, count, now_ms)
   for n = #list + 1, #list + count do
      list[n] = ('{"id":"u%d","time":%.0f}'):format(n * 7919 % 10007, now_ms - 10007 + n)
   end
end

--- Kill the job when it begins to wait for `overlap`.
local function live_until_it_waits(run)
   local call = run.call
   function run.call(_, ...)
      if (run.notice or ""):find("waits for overlap") then run.calls_left = 0 end
      return call(run, ...)
   end
   run:live(run.api.now + 1)
   run.call, run.notice = nil, nil
end

local function check(paging, is_falling, before, backlog, is_killed)
   local list = { is_reversed = is_falling }
   local run = simulation.run_of_list({ cursor = paging.cursor, key = paging.key }, list, SIZE)
   grow(list, before, run.api.now)
   run:live(run.api.now + 60000)
   grow(list, backlog, run.api.now)
   if is_killed then live_until_it_waits(run) end
   run:live(run.api.now + 60000)
   local distinct, seen = 0, {}
   for _, text in ipairs(run.records) do
      distinct, seen[text] = distinct + (seen[text] and 0 or 1), true
   end
   assert.same({ #list, #list }, { distinct, #run.records },
      ("%d after %d, killed: %s"):format(backlog, before, is_killed))
end

for name, paging in pairs(PAGINGS) do
   for order, is_falling in pairs { oldest = false, newest = true } do
      it(("%s, with the %s first"):format(name, order), function()
         for _, counts in ipairs { { 2, 2298 }, { 400, 4000 }, { 1500, 2100 }, { 2500, 3500 } } do
            check(paging, is_falling, counts[1], counts[2], false)
            check(paging, is_falling, counts[1], counts[2], true)
         end
      end)
   end
end

it("each record comes once, however the API behaves", function()
   local seeds = os.getenv("BACKLOG_SEEDS") or "37 242 268 269 881 1008 1036"
   simulation.check_seeds(seeds, simulation.run_backlog)
end)

it("a job that has caught up does not read all again, however full its position is", function()
   local list = {}
   local run = simulation.run_of_list({ key = "id", overlap = "1h" }, list, 100)
   local pass = run.api.pass
   function run.api.pass(api, ms)
      pass(api, ms)
      grow(list, ms >= 10000 and 120 or 0, api.now)
   end
   run:live(run.api.now + 250000)
   assert(#run.records > 2800 and run.api.requests < 100, run.api.requests)
end)

it("a record that is late among almost 2,000 new ones comes, if the newest are first", function()
   for _, case in ipairs { { 1900, 650, 1 }, { 1980, 410, 1 }, { 1980, 420, 12 },
      { 1500, 450, 130 } } do
      local count, at, run_length = unpack(case)
      local list, late = { is_reversed = true }, {}
      local run = simulation.run_of_list({ key = "id" }, list, 50)
      grow(list, 400, run.api.now)
      run:live(run.api.now + 60000)
      grow(list, count, run.api.now)
      for i = 1, run_length do late[i] = table.remove(list, at) end
      run:once()
      for i, record in ipairs(late) do table.insert(list, at + i - 1, record) end
      run:live(run.api.now + 60000)
      assert.same({ #list, {} }, { #run.records, run.warnings }, at)
   end
end)

it("says so if one may be late just below those that it remembers", function()
   local list = { is_reversed = true }
   local run = simulation.run_of_list({ key = "id" }, list, 100)
   local pass, due = run.api.pass, run.api.now + 60000
   function run.api.pass(api, ms)
      pass(api, ms)
      if api.now > due and #list == 400 then grow(list, 2000, api.now) end
   end
   grow(list, 400, run.api.now)
   run:live(due + 60000)
   assert.matches("appears late", run.warnings.short_overlaps)
end)

it("forgotten records do not come again if the oldest remembered ones are deleted", function()
   local list, made = { is_reversed = true }, {}
   local run = simulation.run_of_list({ key = "id", overlap = "10m" }, list, 100)
   for round = 0, 25 do
      local count = #made
      grow(made, round == 0 and 1000 or 100, 1.7e12)
      table.move(made, count + 1, #made, #list + 1, list)
      run:live(run.api.now + 10000)
      for k = 1, 10 do table.remove(list, #list - 7 * k) end
      run:live(run.api.now + 10000)
   end
   assert.equal(#made, #run.records)
end)

it("a few records after a long history are no reason to warn", function()
   for _, is_reversed in ipairs { false, true } do
      local list = { is_reversed = is_reversed }
      local run = simulation.run_of_list({ key = "id", every = "1s" }, list, 75)
      local pass = run.api.pass
      function run.api.pass(api, ms)
         pass(api, ms)
         grow(list, ms >= 1000 and 1 or 0, api.now)
      end
      grow(list, 2500, run.api.now)
      run:live(run.api.now + 30000)
      assert.same({}, run.warnings)
   end
end)
