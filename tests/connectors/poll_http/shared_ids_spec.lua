-- Goal: records that share an id all come, however seldom they do. Method: a log of devices.
local mock_api = require "tests.connectors.poll_http.mock_api"
local simulation = require "tests.connectors.poll_http.simulation"

local function judge(list, run)
   local counts = {}
   for _, text in ipairs(run.records) do counts[text] = (counts[text] or 0) + 1 end
   for _, text in ipairs(list) do
      if counts[text] ~= 1 then return ("%s comes %d times"):format(text, counts[text] or 0) end
   end
   return run.api.requests > 2000 and "it does not rest" or next(run.warnings)
end

--- @return what is wrong, and the run
local function run_log(seed)
   local roll = mock_api.dice(seed)
   local list, field = { is_reversed = roll(2) == 1 }, ({ "ts", "updated_at" })[roll(2)]
   local devices, is_in_turn = ({ 12, 40, 300, 2000 })[roll(4)], roll(2) == 1
   local function add(count)
      for n = #list + 1, #list + count do
         local device = is_in_turn and n % devices or roll(devices)
         list[n] = ('{"id":"d%x","n":%d,"%s":%d}'):format(device * 7919, n, field, 1.7e9 + n)
      end
   end
   local run = simulation.run_of_list({ key = roll(2) == 1 and "id" or nil }, list, 10 * roll(3))
   local pass, rounds, restarts = run.api.pass, 0, roll(2) == 1
   function run.api.pass(api, ms)
      pass(api, ms)
      rounds = rounds + (ms >= 10000 and 1 or 0)
      add(ms >= 10000 and rounds < 20 and ({ 1, 2, 3, 60 })[roll(4)] or 0)
   end
   add(({ 8, 25, 35, 120 })[roll(4)])
   local ok, failure = pcall(function()
      for _ = 1, restarts and 10 or 1 do run:live(run.api.now + (restarts and 30000 or 300000)) end
   end)
   failure = not ok and failure or judge(list, run)
   return failure and ("seed %d: %s"):format(seed, failure), run
end

it("each record comes once", function()
   simulation.check_seeds(os.getenv("SHARED_SEEDS") or "1-40", run_log)
end)

--- A list of 60 records, of which 20 are edited and go to the newest end.
--- @param ms between two edits
local function edit_often(is_reversed, ms)
   local list = { is_reversed = is_reversed }
   for n = 1, 60 do list[n] = ('{"id":%d,"edits":0}'):format(n) end
   local run = simulation.run_of_list({ key = "id" }, list, 10)
   for round = 1, 20 do
      run:live(run.api.now + ms)
      local text = table.remove(list, 1):gsub('"edits":0', '"edits":' .. round)
      list[60] = text
   end
   run:live(run.api.now + ms)
   return list, run
end

for _, is_reversed in ipairs { false, true } do
   local order = is_reversed and "newest first" or "oldest first"

   it("an id that is shared after many edits is found, " .. order, function()
      local list, run = edit_often(is_reversed, 400000)
      list[61] = '{"id":35,"other":true}'
      run:live(run.api.now + 20000)
      assert.matches("other", table.concat(run.records))
      assert.same({}, run.warnings)
   end)

   it("says so if too many records move to look for each, " .. order, function()
      local _, run = edit_often(is_reversed, 20000)
      assert.matches("set key", run.warnings.edited_records)
      assert.equal(60, #run.records)
   end)
end

for _, count in ipairs { 1500, 2500 } do
   it(("an id is shared in a list of %d whose tokens expire"):format(count), function()
      local list, run = {}, nil
      local function add(id)
         list[#list + 1] = ('{"id":"d%d","n":%d,"ts":%d}'):format(id or #list, #list, 1.7e9 + #list)
      end
      run = simulation.new(simulation.played_api({ key = "id" }, function(path)
         local at, ms = path:match("at=(%d+)&ms=(%d+)")
         at = tonumber(at or 0)
         if ms and run.api.now - ms > 300000 then return nil end
         local link = list[at + 51] and ("<?at=%d&ms=%.0f>; rel=next"):format(at + 50, run.api.now)
         return "[" .. table.concat(list, ",", at + 1, math.min(at + 50, #list)) .. "]",
            { link = link }
      end))
      for round = 1, 9 do
         for _ = 1, round == 1 and count or 50 do add() end
         run:live(run.api.now + 50000)
      end
      add(#list - 380)
      run:live(run.api.now + 20000)
      add()
      run:live(run.api.now + 600000)
      assert.equal(#list, #run.records)
   end)
end
