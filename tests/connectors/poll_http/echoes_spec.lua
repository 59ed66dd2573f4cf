-- Goal: records that an API repeats on each page come once, also without a key. Method: APIs whose
-- token includes the last records of the previous page, or that pin a record.
local simulation = require "tests.connectors.poll_http.simulation"

local OPTIONS = { records = "r", next = "n", parameter = "p" }

--- @param overlap how many records a page repeats
local function inclusive_api(rows, kind, overlap)
   return simulation.played_api(OPTIONS, function(path)
      local token, texts = tonumber(path:match("p=t(%d+)")), {}
      local step = kind == "newest first" and -1 or 1
      local first = token and token - step * (overlap - 1) or step == 1 and 1 or #rows
      local last = math.max(math.min(first + step * 9, #rows), 1)
      for i = first, last, step do texts[#texts + 1] = rows[i] end
      local has_next = kind == "feed" or rows[last + step]
      return ('{"r":[%s],"n":%s}'):format(table.concat(texts, ","),
         has_next and '"t' .. last .. '"' or "null")
   end)
end

--- Let a list grow, with restarts, and check that each record has come once.
local function check(rows, run, others)
   for round = 1, 7 do
      for n = #rows + 1, #rows + (round == 1 and 45 or 3) do
         rows[n] = ('{"event":%d,"ts":%d}'):format(n, 1.7e9 + n)
      end
      run:live(run.api.now + 30000)
   end
   run:live(run.api.now + 300000)
   local texts = {}
   for _, text in ipairs(run.records) do texts[text] = true end
   for _, text in ipairs(rows) do assert(texts[text], text) end
   assert.equal(#rows + others, #run.records)
   assert.same({}, run.warnings)
end

for _, kind in ipairs { "oldest first", "newest first", "feed" } do
   for overlap = 1, 2 do
      it(("pages overlap by %d, %s"):format(overlap, kind), function()
         local rows = {}
         check(rows, simulation.new(inclusive_api(rows, kind, overlap)), 0)
      end)
   end
end

it("each page begins with a pinned record", function()
   local rows = {}
   check(rows, simulation.new(simulation.played_api(OPTIONS, function(path)
      local at = tonumber(path:match("p=t(%d+)") or 0)
      return ('{"r":[{"pinned":true},%s],"n":%s}'):format(
         table.concat(rows, ",", at + 1, math.min(at + 10, #rows)),
         rows[at + 11] and '"t' .. at + 10 .. '"' or "null")
   end)), 1)
end)

it("says that a single seam does not tell an echo from a twin", function()
   local list = {}
   for n = 1, 15 do list[n] = ('{"ts":%d}'):format(1.7e9 + n) end
   list[11] = list[10]
   local run = simulation.run_of_list({}, list, 10)
   run:once()
   assert.matches("overlap", run.warnings.equal_records)
end)

it("pages overlap, and their tokens expire", function()
   local rows, era = {}, 0
   local api = inclusive_api(rows, "oldest first", 1)
   local run, answer = simulation.new(api), api.answer
   function api.answer(_, url)
      if tonumber(url:match("p=t%d+e(%d+)") or era) ~= era then return 400, {}, "" end
      local status, headers, body = answer(api, url)
      return status, headers, (body:gsub('("t%d+)"', "%1e" .. era .. '"'))
   end
   for round = 1, 5 do
      for n = #rows + 1, #rows + 45 do rows[n] = ('{"event":%d,"ts":%d}'):format(n, 1.7e9 + n) end
      run:live(api.now + 100000)
      era = round
   end
   assert.same(rows, run.records)
end)
