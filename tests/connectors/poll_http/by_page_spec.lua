-- Goal: pages without a cursor lose nothing at their edges. Method: played APIs.
local simulation = require "tests.connectors.poll_http.simulation"

local function run_of(list, size) return simulation.run_of_list({}, list, size or 2) end

local function numbered(count)
   local list = {}
   for n = 1, count do list[n] = ('{"n":%d}'):format(n) end
   return list
end

it("equal records on several pages are all read", function()
   local list = { "{}", "{}", "{}", "{}", "{}" }
   local run = run_of(list)
   run:live(run.api.now + 60000)
   list[6], list[7] = "{}", "{}"
   run:live(run.api.now + 60000)
   assert.equal(7, #run.records)
end)

it("finds its place again after the links have expired", function()
   local list = numbered(21)
   local run = run_of(list)
   run:live(run.api.now + 60000)
   list.era, list[22] = 1, '{"n":22}'
   assert.equal(list[22], run:once())
   assert.equal("", run:once())
end)

it("says that it cannot get the rest of a list", function()
   local run = simulation.new(simulation.played_api({ records = "data" }, function()
      return '{"data":[{}],"has_more":true}'
   end))
   run:once()
   assert.matches("names no next page", run.notice)
end)

it("names the field of the next page, if the script does not", function()
   for name, envelope in pairs {
      nextPageToken = '"nextPageToken":"a"', ["@odata.nextLink"] = '"@odata.nextLink":"/?b"',
      ["meta.next_cursor"] = '"meta":{"next_cursor":"c"}', [""] = '"next":null,"next_run":"soon"',
   } do
      local run = simulation.new(simulation.played_api({ records = "data" }, function()
         return ('{"data":[{"next":"x"}],%s}'):format(envelope)
      end))
      run:once()
      assert.equal(name, (run.notice or ""):match('next = "(.-)"') or "")
   end
end)

it("reads a record that appears on an early page, but not one that has changed there", function()
   for _, step in ipairs { 1, -1 } do
      local list = {}
      local function record(id, at) return ('{"id":%d,"updated_at":%d}'):format(id, 1.7e9 + at) end
      for n = 1, 41 do list[n] = record(500 + 10 * n * step, n * step) end
      local run = run_of(list, 5)
      run:live(run.api.now + 60000)
      list[15] = record(500 + 150 * step, 99)
      table.insert(list, 20, record(500 + 195 * step, 0))
      run:live(run.api.now + 2000000)
      assert.same({ 42, list[20] }, { #run.records, run.records[42] })
      assert.same({ edited_records = assert(run.warnings.edited_records) }, run.warnings)
   end
end)

it("does not read changed records again that have no name, and are in order of time", function()
   local list = {}
   for n = 1, 41 do list[n] = ('{"created":%d,"paid":false}'):format(1.7e9 + n) end
   local run = run_of(list, 5)
   run:live(run.api.now + 60000)
   list[15] = list[15]:gsub("false", "true")
   run:live(run.api.now + 2000000)
   assert.same({ 41, {} }, { #run.records, run.warnings })
end)

it("searches a list without names or an order, and says if a record may come again", function()
   for _, grows_in_front in ipairs { false, true } do
      local list = numbered(41)
      local run = run_of(list, 5)
      run:live(run.api.now + 60000)
      table.insert(list, grows_in_front and 1 or 42, '{"n":42}')
      run:live(run.api.now + 60000)
      table.insert(list, 18, '{"n":43}')
      run:live(run.api.now + 2000000)
      assert.same({ 43, list[18], {} }, { #run.records, run.records[43], run.warnings })
      list[20] = '{"n":-20}'
      assert.equal(list[20], run:once())
      assert.matches("set key", run.warnings.shifted_pages)
   end
end)

--- A list whose records have the ids from `first` to `last`.
local function refill(list, first, last, step)
   for i = #list, 1, -1 do list[i] = nil end
   for id = first, last, step or 1 do list[#list + 1] = ('{"id":%d}'):format(id) end
   return list
end

it("does not wait at a page that an emptied list no longer has", function()
   local list = refill({}, 1, 41)
   local run = run_of(list, 5)
   local pass, began = run.api.pass, run.api.now
   function run.api.pass(api, ms)
      pass(api, ms)
      if api.now > began + 60000 then refill(list, 42, api.now > began + 100000 and 48 or 0) end
   end
   run:live(began + 130000)
   assert.equal(48, #run.records)
end)

it("goes on if all records have expired, unless some are older than those", function()
   for _, case in ipairs { { 101, 120, 121, 140, 1 }, { 120, 101, 140, 121, -1 } } do
      for shift, count in pairs { [0] = 40, [-100] = 20 } do
         local list = refill({}, case[1], case[2], case[5])
         local run = run_of(list, 5)
         run:live(run.api.now + 60000)
         refill(list, case[3] + shift, case[4] + shift, case[5])
         run.api.is_replaced = true
         run:once()
         assert.same({ count, shift < 0 }, { #run.records, run.is_refused == true })
         assert(run.is_refused or run.warnings.changed_last_rows)
      end
   end
end)

it("says that release 0.4.0 has waited at the wrong end", function()
   local list = { '{"id":4}', '{"id":3}', '{"id":2}', '{"id":1}' }
   local sha256 = require("tidemill.connectors.lua.shipped").mill.sha256
   local api = run_of(list).api
   local run = simulation.new(api, ('{"page":"/?at=2&era=0","seen":[%q,%q],"paging":%q}'):format(
      sha256(list[3] .. " "):sub(1, 14), sha256(list[4] .. " "):sub(1, 14),
      sha256(api.options.url):sub(1, 14)))
   assert.equal("", run:once())
   assert.matches("wrong end", run.warnings.missed_pages)
   table.insert(list, 1, '{"id":5}')
   assert.equal(list[1], run:once())
end)

it("reads the other pages once the script names that field", function()
   local function run_with(options, position)
      return simulation.new(simulation.played_api(options, function(path)
         return path:find("p=a") and '{"data":[{"id":2}]}' or '{"data":[{"id":1}],"next":"a"}'
      end), position)
   end
   local before = run_with { records = "data" }
   before:live(before.api.now + 60000)
   local after = run_with({ records = "data", next = "next", parameter = "p" }, before.position)
   assert.same({ '{"id":2}', {} }, { after:once(), after.warnings })
end)

it("says that it must read from the first page if its token has expired", function()
   local list = numbered(21)
   local run = run_of(list)
   run:live(run.api.now + 60000)
   list.era = 1
   run:once()
   assert.matches("first page", run.warnings.expired_pages)
end)

it("finds a record that deletions have moved far back, or says that it may miss it", function()
   for _, count in ipairs { 300, 2500 } do
      local list = refill({}, 1, count)
      local run = simulation.run_of_list({ key = "id" }, list, 20)
      local pass, due = run.api.pass, run.api.now + 100000
      function run.api.pass(api, ms)
         pass(api, ms)
         if api.now >= due + 20000 and #list == count + 59 then -- it is late, and the pages shift
            table.insert(list, count + 1, '{"id":0}')
            for _ = 1, 70 do table.remove(list, 100) end
         elseif api.now >= due + 10000 and #list == count then
            for n = count + 1, count + 59 do list[n] = ('{"id":%d}'):format(n) end
         end
      end
      run:live(due + 60000)
      assert(#run.records == count + 60 or count > 2000 and run.warnings.shifted_pages, count)
   end
end)

it("records that expire are no shift, if links name the last record", function()
   local first, last = 1, 0
   local api = simulation.played_api({}, function(path)
      local from, texts = math.max(tonumber(path:match("after=(%d+)") or 0) + 1, first), {}
      for n = from, math.min(from + 19, last) do
         texts[#texts + 1] = ('{"id":%d}'):format(n)
      end
      return "[" .. table.concat(texts, ",") .. "]",
         { link = last > from + 19 and ("<?after=%d>; rel=next"):format(from + 19) or nil }
   end)
   function api.pass(_, ms)
      api.now, last = api.now + ms, last + math.floor(ms / 200)
      first = math.max(last - 125, 1)
   end
   local run = simulation.new(api)
   run:live(api.now + 900000)
   assert.same({ last - 50, {} }, { #run.records, run.warnings })
end)
