-- Goal: each record of an API comes once, however the API behaves. Method: a seeded mock with a
-- simulated clock. POLL_SEEDS=1-1000 chooses the seeds; with one seed, it prints the requests.
local simulation = require "tests.connectors.poll_http.simulation"

local HARD_SEEDS = "235 299 335 434 578 664 776 812 826 997 1355 1670 1825 2581 2743 4822 5024 "
   .. "5850 5920 6419"

it("each record comes once", function()
   simulation.check_seeds(os.getenv("POLL_SEEDS") or "1-20 " .. HARD_SEEDS, simulation.run)
end)

if os.getenv("POLL_SEEDS") then return end

local LARGE = {
   { paging = "link" }, { paging = "link", is_falling = true, by_offset = true },
   { paging = "opaque id", is_falling = true, has_times = false }, { paging = "id" },
   { paging = "time and link", ties = 4000, is_inclusive = true },
   { paging = "time and token", is_falling = true, by_offset = true },
}

it("more records than a position holds come once, at a cost that grows with them", function()
   for _, habits in ipairs(LARGE) do
      habits.count, habits.size, habits.ties = 4500, 250, habits.ties or 3
      local api = simulation.plain_api(habits)
      local run = simulation.new(api)
      for second = 1, 4 do
         run:live(api.now + 6000, 20 * second)
         api:insert(math.floor(api.now / 1000), 0)
      end
      run:live(api.now + 30000)
      assert.is_nil(run:judge(), api:describe())
      assert(api.requests < 200 and run.position_bytes < 1.5e6, api.requests .. api:describe())
   end
end)

it("a record that appears late, far back in the first read, comes once", function()
   for _, habits in ipairs(LARGE) do
      habits.count, habits.size, habits.ties = 4500, 250, 3
      local api = simulation.plain_api(habits)
      if not api.paging:find("time") then
         api.rows[100].visible_ms, api.rows[2000].visible_ms = api.now + 8000, api.now + 8000
         local run = simulation.new(api)
         run:live(api.now + 5000, 30)
         run:live(api.now + 40000)
         assert.is_nil(run:judge(), api:describe())
      end
   end
end)
