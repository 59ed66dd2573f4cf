-- Goal: other data at the same address is refused, and the usual changes are not. Method: a played
-- API, whose records are replaced between two runs.
local simulation = require "tests.connectors.poll_http.simulation"

--- @param before a format of the records, or a function that returns it for a number
--- @param count of the records afterwards
--- @return "refused", "warns" or "quiet"
local function outcome(options, before, after, count)
   local format, last, api = before, 12, nil
   api = simulation.played_api(options, function(path)
      local texts, from = {}, tonumber(path:match("p=(%d+)") or 0)
      for n = 1, last do
         local text = type(format) == "string" and format or format(n) or ""
         text = text:gsub("NN", ("%02d"):format(n)):gsub("N", n):gsub("AGE", api.requests)
         if tonumber(text:match(options.cursor .. '":(%d+)') or 0) > from and #texts < 5 then
            texts[#texts + 1] = text
         end
      end
      return "[" .. table.concat(texts, ",") .. "]"
   end)
   local run = simulation.new(api)
   run:live(api.now + 60000)
   format, last, api.is_replaced = after, count, true
   run:once()
   if run.is_refused then return #run.records == 12 and "refused" end
   return run.failure or run.warnings.changed_last_rows and "warns" or "quiet"
end

local BY_ID = { cursor = "id", parameter = "p" }
local BY_TIME = { cursor = "at", parameter = "p", key = "id" }
local TEST, REAL = '{"id":N,"shop":"test"}', '{"id":N,"shop":"real"}'

it("refuses other records, also if one is the same or there are fewer", function()
   assert.equal("refused", outcome(BY_ID, TEST, REAL, 20))
   assert.equal("refused", outcome(BY_ID, TEST, REAL, 4))
   assert.equal("refused",
      outcome(BY_ID, TEST, function(n) return n == 12 and TEST or REAL end, 20))
   assert.equal("refused",
      outcome(BY_TIME, '{"id":N,"at":17145576NN}', '{"id":10N,"at":17145575NN}', 20))
end)

it("warns if only the last records differ, or if nothing is skipped", function()
   assert.equal("warns", outcome(BY_ID, TEST, function(n) return n < 9 and TEST or REAL end, 20))
   assert.equal("warns", outcome(BY_ID, TEST, function(n) return n > 15 and TEST or nil end, 20))
   assert.equal("warns",
      outcome(BY_ID, '{"id":N,"name":"nN","paid":false}', '{"id":N,"name":"nN","paid":true}', 20))
end)

it("is quiet about the same records, also with an age, a new state or a new time", function()
   assert.equal("quiet", outcome(BY_ID, TEST, TEST, 20))
   assert.equal("quiet", outcome(BY_ID, TEST, function(n) return n > 8 and TEST or nil end, 20))
   assert.equal("quiet", outcome(BY_ID, '{"id":N,"a":1,"age":AGE}', '{"id":N,"a":1,"age":AGE}', 20))
   assert.equal("quiet", outcome(BY_ID, '{"id":N,"created":17145576NN,"paid":false}',
      '{"id":N,"created":17145576NN,"paid":true}', 20))
   assert.equal("quiet", outcome(BY_TIME, '{"id":N,"at":17145576NN,"a":1}',
      '{"id":N,"at":17145577NN,"a":2}', 20))
end)

it("warns if only the first records have other times of creation", function()
   local OLD, NEW = '{"id":N,"created":17145576NN}', '{"id":N,"created":17145577NN}'
   assert.equal("warns", outcome(BY_ID, OLD, function(n) return n > 5 and OLD or NEW end, 20))
end)

--- @param rows of an id and a time, in the order of the time
local function run_of(options, rows, text_of)
   return simulation.new(simulation.played_api(options, function(path)
      local texts, from = {}, tonumber(path:match("p=(%d+)") or 0)
      for _, row in ipairs(rows) do
         if row[options.cursor] > from and #texts < 10 then texts[#texts + 1] = text_of(row) end
      end
      return "[" .. table.concat(texts, ",") .. "]"
   end))
end

--- Call a function once, while the job rests after a minute.
local function change_while_running(run, change)
   local api, pass, due = run.api, run.api.pass, run.api.now + 60000
   function api.pass(_, ms)
      pass(api, ms)
      if api.now >= due and not api.is_replaced then api.is_replaced = change() or true end
   end
   run:live(due + 60000)
end

it("a running job goes on if the first and the last records are updated", function()
   local rows = {}
   for id = 1, 35 do rows[id] = { id = id, at = 1714557600 + id } end
   local run = run_of(BY_TIME, rows, function(row)
      return ('{"id":%d,"at":%d,"paid":%s}'):format(row.id, row.at, row.at > 1714557700)
   end)
   change_while_running(run, function()
      for _ = 1, 3 do table.remove(rows, 1) end
      for i = 30, 32 do rows[i].at = rows[i].at + 100 end
   end)
   assert.same({ 38, {} }, { #run.records, run.warnings })
end)

--- Records with the same ids replace those of a running job. Only the first 40 have later times.
local function replace_while_running(first_old_time)
   local rows, shop = {}, "test"
   for id = 1, 30 do rows[id] = { id = id, at = 1714557600 + 100 * id } end
   local run = run_of(BY_TIME, rows, function(row)
      return ('{"id":%d,"at":%d,"name":"%s %d"}'):format(row.id, row.at, shop, row.id)
   end)
   change_while_running(run, function()
      shop = "real"
      for i = 1, 60 do rows[i] = { id = 40 + i, at = first_old_time + i } end
      for id = 1, 40 do rows[60 + id] = { id = id, at = 1714567600 + id } end
   end)
   return run
end

it("a running job stops at records that are older than all that it has read", function()
   local run = replace_while_running(1714500000)
   assert.same({ true, 30 }, { run.is_refused, #run.records })
end)

it("a running job warns if all that it remembers has changed, and others are passed", function()
   assert.matches("%-%-reread", replace_while_running(1714558000).warnings.changed_last_rows)
end)

it("a running job stops at other records, although the last one is the same", function()
   local rows, shop = {}, "test"
   for id = 1, 35 do rows[id] = { id = id } end
   local run = run_of(BY_ID, rows, function(row)
      return ('{"id":%d,"shop":"%s"}'):format(row.id, row.id == 35 and "both" or shop)
   end)
   change_while_running(run, function() shop, rows[36] = "real", { id = 36 } end)
   assert.same({ true, 35 }, { run.is_refused, #run.records })
end)

it("one unchanged record does not make the updates of the others suspect", function()
   local function after(n)
      return n == 1 and '{"id":N,"at":17145576NN,"a":1}' or '{"id":N,"at":17145577NN,"a":2}'
   end
   assert.equal("quiet", outcome(BY_TIME, '{"id":N,"at":17145576NN,"a":1}', after, 20))
end)

it("does not refuse again for the fields whose change was adopted", function()
   local rows, state, shop = {}, 1, 1
   for id = 1, 15 do rows[id] = { id = id } end
   local run = run_of(BY_ID, rows, function(row)
      return ('{"id":%d,"state":%d,"shop":%d}'):format(row.id, state, shop)
   end)
   run:live(run.api.now + 60000)
   state, run.api.is_replaced = 2, true
   run:once()
   assert.is_true(run.is_refused)
   run.is_refused, run.is_adopted = false, true
   run:once()
   state, rows[16], run.is_adopted = 3, { id = 16 }, false
   assert.matches('"id":16', run:once())
   assert(run.warnings.changed_last_rows and not run.is_refused)
   shop = 2
   run:once()
   assert.is_true(run.is_refused)
end)

it("edited records with their keys and times of creation are no other data", function()
   local list, text = {}, '{"id":%d,"created_at":%d,"state":"%s"}'
   for id = 1, 40 do list[id] = text:format(id, 1.7e9 + id, "open") end
   local run = simulation.run_of_list({ key = "id", cursor = "created_at" }, list, 25)
   run:once()
   for id = 30, 40 do list[id] = text:format(id, 1.7e9 + id, "paid") end
   assert.same({ "", {} }, { run:once(), run.warnings })
end)
