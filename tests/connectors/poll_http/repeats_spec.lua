-- Goal: a record never comes twice unsaid, also if a cache or a replica gives stale answers.
-- Method: seeded lists of many forms. STALE_SEEDS=1-1000 chooses the seeds.
local mock_api = require "tests.connectors.poll_http.mock_api"
local simulation = require "tests.connectors.poll_http.simulation"

local ROUNDS = 20
local FORMS = {
   '{"name":"nID","version":V}', '{"id":ID,"version":V}',
   '{"id":ID,"version":V,"created_at":CREATED}', '{"id":ID,"version":V,"updated_at":UPDATED}',
}

local function replace(list, texts)
   for i = 1, math.max(#list, #texts) do list[i] = texts[i] end
end

--- A list whose records come, change and expire. @return a function that lets it go on
local function history_of(roll, form)
   local rows, count, time = {}, 0, 1.7e9
   local has_changes, length = roll(2) == 1, ({ 8, 25, 60, math.huge })[roll(4)]
   return function(news)
      for _ = 1, has_changes and rows[1] and roll(3) ^ 3 - 1 or 0 do
         local i = roll(#rows)
         time, rows[i].V, rows[i].UPDATED = time + 1, rows[i].V + 1, time + 1
         if form:find("UPDATED") then table.insert(rows, table.remove(rows, i)) end
      end
      for _ = 1, news do
         count, time = count + 1, time + 1
         table.insert(rows, { ID = count, V = 1, CREATED = time, UPDATED = time })
         if #rows > length then table.remove(rows, 1) end
      end
      local texts = {}
      for i, row in ipairs(rows) do texts[i] = form:gsub("%u+", row) end
      return texts
   end
end

--- One answer in eight is empty, and one is up to three polls old.
local function pick_answer(roll, past)
   local glitch = #past > 3 and #past < ROUNDS and roll(8)
   return glitch == 1 and {} or past[#past - (glitch == 2 and roll(3) or 0)]
end

local function find_repeat(texts)
   local seen = {}
   for _, text in ipairs(texts) do
      if seen[text] then return text end
      seen[text] = true
   end
end

--- @return what is wrong, and the run
local function run_stale(seed)
   local roll = mock_api.dice(seed)
   local form, list = FORMS[roll(#FORMS)], { is_reversed = roll(2) == 1 }
   local key = form:find('"id"') and roll(2) == 1 and "id" or nil
   local run = simulation.run_of_list({ key = key }, list, ({ 10, 100 })[roll(2)])
   local go_on, past, is_live = history_of(roll, form), {}, roll(2) == 1
   run.may_fail = true -- it may take a list that has all changed for other data
   for round = 1, ROUNDS do
      past[round] = go_on(round == 1 and 25 or roll(3) - 1)
      replace(list, pick_answer(roll, past))
      run:live(run.api.now + 30000, nil, not is_live)
      run.api:pass(10000)
   end
   local text = not run.warnings.repeated_records and find_repeat(run.records)
   return text and ("seed %d: %s comes twice, key %s"):format(seed, text, key) or nil, run
end

it("no record comes twice without a warning", function()
   simulation.check_seeds(os.getenv("STALE_SEEDS") or "1-40 346", run_stale)
end)

--- A list of one page is empty for one poll. @return what comes after that, and the warning
local function after_empty_answer(options)
   local list, texts = {}, {}
   for n = 1, 50 do texts[n] = ('{"id":%d,"m":"x"}'):format(n) end
   local run = simulation.run_of_list(options, list, 100)
   for _, answer in ipairs { texts, {}, texts } do
      assert.is_nil(run.warnings.repeated_records)
      replace(list, answer)
      run:once()
   end
   return #run.records - #texts, run.warnings.repeated_records
end

it("after an empty answer, it names two ways on, and both work", function()
   local count, warning = after_empty_answer {}
   assert.equal(50, count)
   assert.matches('repeats = false.*key = "id"', warning)
   assert.same({ 0 }, { after_empty_answer { key = "id" } })
   assert.same({ 50 }, { after_empty_answer { repeats = false } })
end)

it("says nothing of records that leave for good", function()
   local list = {}
   local run = simulation.run_of_list({}, list, 10)
   for n = 1, 40 do
      table.insert(list, ('{"id":%d}'):format(n))
      if list[6] then table.remove(list, 1) end
      run:once()
   end
   assert.equal(40, #run.records)
   assert.same({}, run.warnings)
end)

--- An answer shows the previous version of a record. @return the repeats, and the warning
local function after_stale_version(options)
   local list, form = {}, '{"id":%d,"updated_at":%d}'
   for id = 1, 8 do list[id] = form:format(id, 1.7e9 + id) end
   local stale = { unpack(list) }
   local fresh = { unpack(list, 2) }
   fresh[8], options.url = form:format(1, 1.7e9 + 9), "http://127.0.0.1/?sort=updated"
   local run = simulation.run_of_list(options, list, 100)
   for _, answer in ipairs { stale, fresh, stale, fresh } do
      replace(list, answer)
      run:once()
   end
   return #run.records - 9, run.warnings.repeated_records
end

it("in the order of change, it names the cursor that passes over a stale version", function()
   assert.matches('cursor = "updated_at"', (select(2, after_stale_version { key = "id" })))
   assert.same({ 0 }, { after_stale_version { key = "id", cursor = "updated_at" } })
   assert.same({ 2 }, { after_stale_version { repeats = false } })
end)

it("it names no cursor if a field changes without the time of change", function()
   local list = {}
   for id = 1, 8 do list[id] = ('{"id":%d,"updated_at":%d,"on":0}'):format(id, 1.7e9 + id) end
   local run = simulation.run_of_list({}, list, 100)
   for round = 0, 2 do
      list[3] = list[3]:gsub('"on":%d', '"on":' .. round % 2)
      run:once()
   end
   assert.matches('has returned.*key = "id"', run.warnings.repeated_records)
end)

it("a long page leaves room for the texts that have left it", function()
   local list, left = {}, {}
   for n = 1, 2400 do list[n] = ('{"id":%d}'):format(n) end
   local run = simulation.run_of_list({}, list, 3000)
   run:once()
   for i = 1, 100 do left[i] = table.remove(list, 500) end
   run:once()
   table.insert(list, 500, left[1])
   assert.equal(left[1], run:once())
   assert.matches("has returned", run.warnings.repeated_records)
end)
