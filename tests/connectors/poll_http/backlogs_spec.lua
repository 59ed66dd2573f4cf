-- Goal: a backlog that the position cannot remember comes once, whatever was read before it.
-- Method: an API grows while the job is stopped. BACKLOG_SEEDS=1-1000 chooses the mock's seeds.
local simulation = require "tests.connectors.poll_http.simulation"

local SIZE = 250
local PAGINGS = { links = {}, values = { cursor = "time", key = "id" } }

--- @param list has the oldest first
local function run_of(paging, list, is_falling, name)
   local options = { cursor = paging.cursor, key = paging.key }
   return simulation.new(simulation.played_api(options, function(path)
      local at, texts = tonumber(path:match("=(%d+)") or 0), {}
      for i = at + 1, math.min(at + SIZE, #list) do
         texts[#texts + 1] = list[is_falling and #list + 1 - i or i]
      end
      return "[" .. table.concat(texts, ",") .. "]",
         { link = list[at + SIZE + 1] and ("<?%s=%d>; rel=next"):format(name or "at", at + SIZE) }
   end))
end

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
   local list = {}
   local run = run_of(paging, list, is_falling)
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

it("says that numbered pages of a backlog may have shifted", function()
   for _, case in ipairs { { "offset", 4500, true }, { "page%5Boffset%5D", 4500, true },
      { "offset", 1500, false }, { "after", 4500, false } } do
      local list = {}
      local run = run_of(PAGINGS.links, list, false, case[1])
      grow(list, case[2], run.api.now)
      run:live(run.api.now + 60000)
      assert.equal(case[3], run.warnings.shifted_pages ~= nil, case[1])
   end
end)

it("each record comes once, however the API behaves", function()
   local failures = {}
   for first, last in (os.getenv("BACKLOG_SEEDS") or "37 242 881"):gmatch("(%d+)%-?(%d*)") do
      for seed = tonumber(first), tonumber(last) or tonumber(first) do
         failures[#failures + 1] = simulation.run_backlog(seed)
      end
   end
   assert(not failures[1], table.concat(failures, "\n"))
end)
