-- Goal: each record comes once, also if others have the same text. Method: a seeded feed or list
-- of switches without times. TWIN_SEEDS=1-1000 chooses the seeds.
local mock_api = require "tests.connectors.poll_http.mock_api"
local simulation = require "tests.connectors.poll_http.simulation"

--- @param echoes a page begins with the last record of the previous one
local function api_of(rows, size, key, echoes, ends)
   local options = { key = key, records = "r", next = "n", parameter = "p" }
   return simulation.played_api(options, function(path)
      local at = math.max(tonumber(path:match("p=t(%d+)") or 0) - (echoes and 1 or 0), 0)
      local last = math.min(at + size, #rows)
      return ('{"r":[%s],"n":%s}'):format(table.concat(rows, ",", at + 1, last),
         ends and last == #rows and "null" or '"t' .. last .. '"')
   end)
end

--- @return what is wrong, and the run
local function run_feed(seed)
   local roll, rows, counts = mock_api.dice(seed), {}, {}
   local size, ids, is_in_turn = ({ 2, 10, 100 })[roll(3)], ({ 3, 60, 400 })[roll(3)], roll(2) == 1
   local name = ({ "id", "id", "door" })[roll(3)]
   local function add(count)
      for n = #rows + 1, #rows + count do
         local id = is_in_turn and n % ids or roll(ids)
         counts[id] = (counts[id] or 0) + 1
         rows[n] = ('{"%s":%d,"state":%d}'):format(name, id, counts[id] % 2)
      end
   end
   local key = name == "id" and roll(2) == 1 and name or nil
   local api = api_of(rows, size, key, name == "id" and seed % 3 == 0, seed % 4 == 0)
   local run, kills = simulation.new(api), roll(2) == 1
   add(roll(size * 30))
   for round = 1, 10 do
      run:live(run.api.now + 20000, kills and roll(80) or nil)
      add(round == 6 and size * 23 or roll(4) - 1)
      run.api:pass(5000)
   end
   run:live(run.api.now + 100000)
   if table.concat(rows) == table.concat(run.records) then return nil, run end
   return ("seed %d: %d of %d, pages of %d, %d %ss, key %s"):format(seed, #run.records, #rows, size,
      ids, name, key), run
end

it("each record comes once, in its order", function()
   simulation.check_seeds(os.getenv("TWIN_SEEDS") or "1-20 36 48 78", function(seed)
      local ok, wrong, run = pcall(run_feed, seed)
      return not ok and ("seed %d: %s"):format(seed, wrong) or wrong, run
   end)
end)

local function sorted(texts)
   local copy = { unpack(texts) }
   table.sort(copy)
   return table.concat(copy)
end

--- A list with the newest first. It may say that it cannot tell, if it is too long to remember.
--- @return what is wrong, and the run
local function run_list(seed)
   local roll, list, time = mock_api.dice(seed), { is_reversed = true }, 1.7e9
   local size, doors, has_times = 10 * roll(3), ({ 3, 60, 400, 1e6 })[roll(4)], roll(3) == 1
   local function add(count, copies)
      for n = #list + 1, #list + count do
         time = time + roll(3) - 1
         list[n] = copies and roll(4) == 1 and list[has_times and n - 1 or roll(n - 1)]
            or ('{"door":"d%x"%s}'):format(roll(doors), has_times and ',"time":' .. time or "")
      end
   end
   local run, kills = simulation.run_of_list({}, list, size), roll(2) == 1
   add(({ 25, 30, 120, 700, 2500 })[roll(5)])
   local is_long = #list > 2000 and not has_times
   for round = 1, 10 do
      run:live(run.api.now + 20000, kills and round > 1 and roll(80) or nil)
      add(round == 6 and size * 3 or roll(4) - 1, true)
      run.api:pass(5000)
   end
   run:live(run.api.now + 2000000)
   if sorted(list) == sorted(run.records) or is_long and run.warnings.equal_records then
      return nil, run
   end
   return ("seed %d: %d of %d, pages of %d, %d doors, times %s, says %s"):format(seed, #run.records,
      #list, size, doors, has_times, next(run.warnings)), run
end

it("each record comes once if the newest come first", function()
   simulation.check_seeds(os.getenv("TWIN_SEEDS") or "1-20", function(seed)
      local ok, wrong, run = pcall(run_list, seed)
      return not ok and ("seed %d: %s"):format(seed, wrong) or wrong, run
   end)
end)

local function doors(count)
   local list = { is_reversed = true }
   for n = 1, count do list[n] = ('{"door":"d%d"}'):format(n) end
   return list, simulation.run_of_list({}, list, 10)
end

it("a copy of any record comes at the next poll", function()
   for n = 1, 60 do
      local list, run = doors(30)
      run:once()
      if n > 30 then list[31] = '{"door":"side"}' end -- it shows the order
      run:live(run.api.now + 100000)
      list[#list + 1] = list[(n - 1) % 30 + 1]
      run:live(run.api.now + 1)
      assert.equal(list[#list], run.records[#list])
      assert.equal(#list, #run.records)
   end
end)

it("says that it cannot tell them apart if it has forgotten older records", function()
   local list, run = doors(2500)
   run:once()
   list[2501] = '{"door":"side"}'
   run:live(run.api.now + 100000)
   for n = 2502, 2530 do list[n] = ('{"door":"d%d"}'):format(n) end
   run:live(run.api.now + 100000)
   assert.is_nil(run.warnings.equal_records)
   list[2531] = list[2515] -- its twin is on the second page
   run:live(run.api.now + 100000)
   assert.matches("ascending order", run.warnings.equal_records)
end)

it("says that it cannot tell them apart if they have times, and the newest come first", function()
   local list = { is_reversed = true }
   for n = 1, 30 do list[n] = ('{"time":%d}'):format(1.7e9 + n - n % 2) end
   local run = simulation.run_of_list({}, list, 10)
   run:once()
   assert.matches("ascending order", run.warnings.equal_records)
end)

it("says that it cannot tell them apart in a window on a log", function()
   local list = { '{"open":1}', '{"open":0}', '{"open":1}' }
   local run = simulation.run_of_list({}, list, 10)
   run:once()
   assert.same({}, run.warnings)
   list[4] = '{"open":0}'
   table.remove(list, 1)
   assert.equal('{"open":0}', run:once())
   assert.matches("repeats = true", run.warnings.equal_records)
end)

it("a list by name has one record twice, and grows in the middle", function()
   local list, roll = { '{"name":"a"}', '{"name":"a"}' }, mock_api.dice(1)
   local run = simulation.run_of_list({}, list, 10)
   for n = 1, 65 do
      list[#list + 1] = ('{"name":"u%x"}'):format(2 ^ 24 + roll(1e6))
      table.sort(list)
      if n >= 55 then run:live(run.api.now + 200000) end
   end
   assert.equal(sorted(list), sorted(run.records))
end)
