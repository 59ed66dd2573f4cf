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
