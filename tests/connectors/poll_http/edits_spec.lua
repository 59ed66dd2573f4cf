-- Goal: a changed record comes again only if it is a new version. Method: played APIs, and a
-- seeded list. EDIT_SEEDS=1-1000 chooses its seeds.
local edited_list = require "tests.connectors.poll_http.edited_list"
local simulation = require "tests.connectors.poll_http.simulation"

it("each record or version comes once, whatever the order of the list", function()
   simulation.check_seeds(os.getenv("EDIT_SEEDS") or "1-30 200 281 535", edited_list.run)
end)

if os.getenv("EDIT_SEEDS") then return end

it("a record that is edited in its place does not come again, and the job says so once", function()
   for _, is_reversed in ipairs { false, true } do
      local list = { is_reversed = is_reversed }
      local function record(id, at) return ('{"id":%d,"updated_at":%d}'):format(id, 1.7e9 + at) end
      for id = 1, 20 do list[id] = record(id, id % 3 == 0 and 50 or id) end
      local run = simulation.run_of_list({ key = "id" }, list, 5)
      run:once()
      assert.same({}, run.warnings)
      list[17], list[20] = record(17, 60), record(20, 60)
      assert.equal("", run:once())
      assert.matches('cursor = "updated_at"', run.warnings.edited_records)
      run.warnings, list[19] = {}, record(19, 70)
      assert.equal("", run:once())
      assert.same({}, run.warnings)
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

--- A list that is in the order of creation and of change alike, and a run that has read it.
local function untouched(count, is_reversed, url)
   local list = { is_reversed = is_reversed }
   local function record(id, at) return ('{"id":%d,"updated_at":%d}'):format(id, 1.7e9 + at) end
   for id = 1, count do list[id] = record(id, id) end
   local run = simulation.run_of_list({ key = "id", url = url }, list, 5)
   run:live(run.api.now + 60000)
   return list, run, record
end

it("nor does one in a list that may be in either order, but the job says so", function()
   for _, is_reversed in ipairs { false, true } do
      for _, ids in ipairs { { 22 }, { 21, 22 }, { 20 }, { 18 } } do
         local list, run, record = untouched(22, is_reversed)
         for _, id in ipairs(ids) do list[id] = record(id, 100 + id) end
         run:live(run.api.now + 60000)
         assert.equal(22, #run.records)
         if ids[#ids] == 22 then
            assert.matches('cursor = "updated_at"', run.warnings.edited_records)
         end
      end
   end
end)

it("a late record does not make its neighbour look as if it had moved", function()
   for _, is_reversed in ipairs { false, true } do
      local list, run, record = untouched(22, is_reversed)
      table.insert(list, 22, record(99, 21))
      run:live(run.api.now + 5000)
      list[23] = record(22, 100)
      run:live(run.api.now + 60000)
      assert.equal(23, #run.records)
   end
end)

it("once a record has moved, each change is a version", function()
   for _, is_reversed in ipairs { false, true } do
      for count = 20, 21 do
         for moved = 1, count - 1 do
            for _, news in ipairs { 0, 4, 9 } do
               local list, run, record = untouched(count, is_reversed)
               table.remove(list, moved)
               list[count] = record(moved, 100)
               for n = count + 1, count + news do list[n] = record(n, 100 + n) end
               run:live(run.api.now + 30000)
               list[#list] = list[#list]:gsub("%d%d%d}", "999}")
               run:live(run.api.now + 30000)
               assert.same({ count + news + 2, {} }, { #run.records, run.warnings },
                  ("%d of %d, %d new, %s"):format(moved, count, news, is_reversed))
            end
         end
      end
   end
end)

it("so it is if the url asks for the order of change", function()
   for query, count in pairs { ["sort=updated"] = 23, ["order_by=-modified_at&n=5"] = 23,
      ["sort_column=last-modified"] = 23, ["sort%5B0%5D=%2Bupdated_at"] = 23,
      ["updated_since=5"] = 22, ["sort=exchange"] = 22, ["order_status=changed"] = 22,
      ["sort=id&fields=id,updated_at"] = 22 } do
      local list, run, record = untouched(22, false, "http://127.0.0.1/?" .. query)
      list[22] = record(22, 100)
      run:live(run.api.now + 30000)
      assert.equal(count, #run.records, query)
   end
end)

it("a record that has moved is young again, so a late one behind it comes", function()
   for _, is_reversed in ipairs { false, true } do
      local list, run, record = untouched(300, is_reversed, "http://127.0.0.1/?sort=updated")
      local pass, step = run.api.pass, 0
      function run.api.pass(api, ms)
         pass(api, ms)
         step = step + (ms >= 10000 and 1 or 0)
         if step == 2 and list[281]:find('"id":281') then
            for id = 281, 300 do list[id] = record(581 - id, 1000 + id) end
            list[301] = record(301, 2000)
         elseif step == 3 and not list[302] then
            table.insert(list, 281, record(302, 999))
         end
      end
      run:live(run.api.now + 60000)
      assert.equal(322, #run.records, is_reversed)
   end
end)

it("without a key, it says so if an edited record comes again", function()
   for _, case in ipairs { { {}, true }, { { cursor = "created_at" }, true },
      { { repeats = false }, false }, { { cursor = "updated_at" }, false },
      { { url = "http://127.0.0.1/?sort=updated" }, false } } do
      local list, text = {}, '{"id":%d,"created_at":%d,"updated_at":%d}'
      for id = 1, 22 do list[id] = text:format(id, 1.7e9 + id, 1.7e9 + id) end
      local run = simulation.run_of_list(case[1], list, 5)
      run:once()
      list[22] = text:format(22, 1.7e9 + 22, 1.7e9 + 50)
      assert.equal(list[22], run:once())
      assert.equal(case[2], (run.warnings.repeated_records or ""):find('key = "id"') ~= nil)
   end
end)

it("of several times of change, the plain one counts, or the one in the url", function()
   for order, other in pairs { updated_at = "agent_updated_at", agent_updated_at = "updated_at" } do
      local list = {}
      local function record(id, at)
         return ('{"id":"u%d","%s":%d,"%s":%d}')
            :format(id, order, 1.7e9 + at, other, 1.6e9 + id * 7919 % 1009)
      end
      for id = 1, 50 do list[id] = record(id, id) end
      local url = order ~= "updated_at" and "http://127.0.0.1/?sort=" .. order or nil
      local run = simulation.run_of_list({ key = "id", url = url }, list, 20)
      run:once()
      table.remove(list, 45)
      list[50] = record(45, 200)
      assert.equal(list[50], run:once())
   end
end)

it("an edit of all records adds few requests", function()
   local list, run, record = untouched(300, true)
   local function count_requests()
      local before = run.api.requests
      run:live(run.api.now + 3600000)
      return run.api.requests - before
   end
   local usual = count_requests()
   for id = 1, 300 do list[id] = record(id, 999) end
   assert.near(usual, count_requests(), 2 * usual)
   assert.equal(300, #run.records)
end)

--- A run on a feed by tokens.
--- @param repeats_last a page begins with the last record of the previous
local function run_of_feed(list, url, repeats_last)
   local options, api = { key = "id", records = "r", next = "n", parameter = "p", url = url }, nil
   api = simulation.played_api(options, function(path)
      local at = math.max(tonumber(path:match("p=(%d+)") or 0) - (repeats_last and 1 or 0), 0)
      local last = math.min(at + (list.size or 10), #list)
      local text = table.concat(list, ",", at + 1, last)
      if path:find("more=") then text = text:gsub("}", ',"more":1}') end
      return ('{"r":[%s],"n":"%d_%d"}'):format(text, last, api.requests)
   end)
   return simulation.new(api)
end

it("the old versions in a feed do not come again if the query changes, or it says so", function()
   local list = {}
   for id = 1, 60 do
      table.insert(list, ('{"id":%d,"v":1}'):format(id))
      if id % 5 == 0 then table.insert(list, ('{"id":%d,"v":2}'):format(id - 3)) end
   end
   for _, query in ipairs { "lang=en", "more=1" } do
      local before, after = run_of_feed(list), run_of_feed(list, "http://127.0.0.1/?" .. query)
      before:live(before.api.now + 60000)
      after.position, after.api.now = before.position, before.api.now
      table.insert(list, ('{"id":%d}'):format(100 + #list))
      after:live(after.api.now + 60000)
      assert(#after.records == 1 or query == "more=1", #after.records)
      assert.matches("if that changes their text", after.warnings.repeated_records)
   end
end)

it("a feed that repeats its last record comes to rest", function()
   local list = {}
   for id = 1, 25 do list[id] = ('{"id":%d}'):format(id) end
   local run = run_of_feed(list, nil, true)
   run:once()
   local before = run.api.requests
   for id = 26, 45 do
      list[id] = ('{"id":%d}'):format(id)
      run:live(run.api.now + 30000)
   end
   assert.same(list, run.records)
   assert(run.api.requests - before < 600, run.api.requests - before)
end)

it("a record that returns to an earlier text comes again in a backlog", function()
   local list = { size = 100 }
   for n = 1, 3000 do
      list[n] = ('{"id":%d,"is_open":%s}'):format(n % 150 == 0 and 0 or n, n % 300 == 0)
   end
   local run = run_of_feed(list)
   run:live(run.api.now + 120000)
   assert(table.concat(list) == table.concat(run.records), #run.records)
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

it("also if that ends a full page, unless its newest version follows", function()
   for _, lists_only_last in ipairs { true, false } do
      for others = 1, 24 do
         local list = {}
         local function put(id, state)
            list[#list + 1] = ('{"id":%d,"state":"%s"}'):format(id, state)
         end
         local run = simulation.new(simulation.played_api({ key = "id" }, function(path)
            local at, texts = tonumber(path:match("after=(%d+)") or 0), {}
            while at < #list and #texts < 10 do
               at, texts[#texts + 1] = at + 1, list[at + 1] or nil
            end
            return "[" .. table.concat(texts, ",") .. "]",
               { link = ("<?after=%d>; rel=next"):format(at) }
         end))
         for id = 1, 10 + others do put(id, "new") end
         for n, state in ipairs { "open", "closed", "open" } do
            if lists_only_last and n > 1 then list[#list] = false end
            put(0, state)
            run:once()
         end
         run:live(run.api.now + 60000)
         assert.equal(#list, #run.records, others)
      end
   end
end)

it("it names the time of change, also if the edited record has none yet", function()
   local list, form = {}, '{"id":%d,"views":%d,"updated_at":%d}'
   for id = 1, 20 do list[id] = form:format(id, 0, id == 5 and 0 or 1.7e9 + id * 7 % 23) end
   local run = simulation.run_of_list({ key = "id" }, list, 100)
   run:once()
   list[5] = form:format(5, 1, 0)
   run:once()
   assert.matches('cursor = "updated_at"', run.warnings.edited_records)
end)

it("without a key or a time, it says that an edit on an early page is not read", function()
   local list = {}
   for id = 1, 35 do list[id] = ('{"id":%d,"stock":9}'):format(id) end
   local run = simulation.run_of_list({}, list, 10)
   run:live(run.api.now + 60000)
   list[3] = '{"id":3,"stock":0}'
   run:live(run.api.now + 1000000)
   assert.equal(35, #run.records)
   assert.matches("repeats = true", run.warnings.edited_records)
end)
