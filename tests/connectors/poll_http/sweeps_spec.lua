-- Goal: of a list that is too long to remember, the job counts the records that it has missed.
-- Method: the mock, with a backdated record. passes_spec.lua drives the sweeps from seeds.
local simulation = require "tests.connectors.poll_http.simulation"

it("says how many records have appeared on forgotten pages", function()
   for _, habits in ipairs {
      { paging = "link" }, { paging = "link", is_falling = true, by_offset = true },
   } do
      habits.count, habits.size, habits.ties = 2200, 500, 1
      local api = simulation.plain_api(habits)
      local run = simulation.new(api)
      local function live()
         for _ = 1, 3 do
            api:insert(math.floor(api.now / 1000), 0)
            run:live(api.now + 40 * tonumber(api.options.every:match("%d+")) * 1000)
         end
      end
      api.rows[7].visible_ms = math.huge
      live()
      assert.same({}, run.warnings)
      api.rows[7].visible_ms = 0
      live()
      assert.matches("at least 1%.", run.warnings.missed_records)
   end
end)

it("says at once that it cannot watch a long list without an order by time", function()
   local api = simulation.plain_api { paging = "link", is_by_name = true, has_times = false,
      count = 2200, size = 500, ties = 1 }
   local run = simulation.new(api)
   run:live(api.now + 60000)
   assert.equal(2200, #run.records)
   assert.matches("no order by time", run.warnings.unordered_pages)
end)

--- The warnings about a list that grows from one record to 2,300, in pages of 500.
local function warnings_of(options, text_of, is_falling)
   local list = {}
   local run = simulation.run_of_list(options, list, 500)
   for _, count in ipairs { 1, 2, 2300 } do
      for n = #list + 1, count do table.insert(list, is_falling and 1 or n, text_of(n)) end
      run:live(run.api.now + 60000)
   end
   assert.equal(2300, #run.records)
   return run.warnings
end

it("sees the order of a long list in a key, a nested time, or a later page", function()
   local function with_time(format, ties)
      return function(n) return format:format(n * 7919 % 2311, 1.7e9 + math.max(n - ties, 0)) end
   end
   local FLAT, NESTED = '{"id":"u%d","time":%d}', '{"id":"u%d","attributes":{"created":%d}}'
   assert.same({}, warnings_of({}, with_time(FLAT, 0), true))
   assert.same({}, warnings_of({}, with_time(FLAT, 600)))
   assert.same({}, warnings_of({}, with_time(NESTED, 0)))
   assert.same({}, warnings_of({ key = "n" }, function(n) return ('{"n":%d}'):format(n) end))
   local advice = warnings_of({ key = "id" }, with_time(FLAT, 2300)).unordered_pages
   assert.matches("missed; ask for an order by time", advice)
end)

it("empty answers do not make it forget a list", function()
   local list = {}
   local run = simulation.run_of_list({ key = "id" }, list, 100)
   for _, count in ipairs { 1200, 0, 1200 } do
      for n = 1, 1200 do list[n] = n <= count and ('{"id":%d}'):format(n) or nil end
      run:live(run.api.now + 600000)
   end
   assert.equal(1200, #run.records)
end)

it("the records of a list that was emptied make room for others", function()
   local list = {}
   local run = simulation.run_of_list({ key = "id" }, list, 100)
   for round, count in ipairs { 1200, 0, 900 } do
      for n = 1, 1200 do
         list[n] = n <= count and ('{"id":"k%x"}'):format((round * 1e4 + n) * 7919 % 100003) or nil
      end
      run:live(run.api.now + 600000)
   end
   table.insert(list, 150, '{"id":"late"}')
   run:live(run.api.now + 600000)
   assert.equal(2101, #run.records)
end)
