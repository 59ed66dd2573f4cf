-- Goal: a changed record comes again only if it is a new version. Method: played APIs.
local simulation = require "tests.connectors.poll_http.simulation"

it("a record that is edited in its place does not come again", function()
   for _, is_reversed in ipairs { false, true } do
      local list = { is_reversed = is_reversed }
      local function record(id, at) return ('{"id":%d,"updated_at":%d}'):format(id, 1.7e9 + at) end
      for id = 1, 20 do list[id] = record(id, id % 3 == 0 and 50 or id) end
      local run = simulation.run_of_list({ key = "id" }, list, 5)
      run:once()
      list[17], list[20] = record(17, 60), record(20, 60)
      assert.equal("", run:once())
   end
end)

it("one that moves does, also if the list has a late record and other times of change", function()
   for _, is_reversed in ipairs { false, true } do
      local list = { is_reversed = is_reversed }
      local function record(id, at)
         return ('{"id":"u%d","statusChanged":%d,"lastUpdated":%d}')
            :format(id, 1.6e9 + id * 7919 % 1009, 1.7e9 + at)
      end
      for id = 1, 50 do list[id] = record(id, id == 10 and 17 or 2 * id) end
      local run = simulation.run_of_list({ key = "id" }, list, 20)
      run:once()
      table.remove(list, 45)
      list[50] = record(45, 200)
      assert.equal(list[50], run:once())
   end
end)

it("each version of a key in a feed comes once", function()
   local list = {}
   for n = 1, 200 do list[n] = ('{"id":%d,"n":%d}'):format(n % 90, n) end
   local run = simulation.new(simulation.played_api({ key = "id" }, function(path)
      local at = tonumber(path:match("after=(%d+)") or 0)
      local last = math.min(at + 20, #list)
      return "[" .. table.concat(list, ",", at + 1, last) .. "]",
         { link = ("<?after=%d>; rel=next"):format(last) }
   end))
   for calls = 10, 60, 3 do run:live(run.api.now + 20000, calls) end
   run:live(run.api.now + 300000)
   assert.same(list, run.records)
end)

it("an id that comes on several pages is no name", function()
   for _, is_reversed in ipairs { false, true } do
      local list = { is_reversed = is_reversed }
      local run = simulation.run_of_list({}, list, 20)
      for _, count in ipairs { 90, 120, 150 } do
         for n = #list + 1, count do
            list[n] = ('{"id":"s%d","time":%d}'):format(n % 30, 1.7e9 + n)
         end
         run:live(run.api.now + 30000)
      end
      assert.same({ 150, {} }, { #run.records, run.warnings })
   end
end)

it("a record of a feed comes again if it returns to an earlier text", function()
   for _, case in ipairs { { true, 0, 15000 }, { true, 25, 5000 }, { false, 25, 5000 },
      { false, 0, 15000 }, { false, 15, 15000 } } do
      local lists_only_last, others, every_ms = unpack(case)
      local list, places, states = {}, {}, { "open", "closed", "open", "closed" }
      local function put(id, state)
         if lists_only_last and places[id] then list[places[id]] = false end
         list[#list + 1], places[id] = ('{"id":%d,"state":"%s"}'):format(id, state), #list + 1
      end
      local api = simulation.played_api({ key = "id" }, function(path)
         local at, texts = tonumber(path:match("after=(%d+)") or 0), {}
         while at < #list and #texts < 20 do at, texts[#texts + 1] = at + 1, list[at + 1] or nil end
         return "[" .. table.concat(texts, ",") .. "]",
            { link = ("<?after=%d>; rel=next"):format(at) }
      end)
      for id = 1, 100 do put(id, "new") end
      local run, pass, due, changes = simulation.new(api), api.pass, api.now + 30000, 0
      function api.pass(_, ms)
         pass(api, ms)
         if changes == #states or api.now < due then return end
         due, changes = api.now + every_ms, changes + 1
         put(0, states[changes])
         for _ = 1, others do put(#list + 1, "new") end
      end
      run:live(api.now + 200000)
      assert.equal(#list, #run.records, others .. " " .. every_ms)
   end
end)
