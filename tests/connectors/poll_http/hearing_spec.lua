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
