-- Goal: what a cursor cannot know in advance is learned, or said. Method: played APIs.
local simulation = require "tests.connectors.poll_http.simulation"

local function run_of(cursor, answer)
   return simulation.new(simulation.played_api({ cursor = cursor, parameter = "p" }, function(path)
      local texts = {}
      for i, value in ipairs(answer(tonumber(path:match("p=(%d+)")))) do
         texts[i] = ('{"%s":%d,"n":%d}'):format(cursor, value, value % 1 * 10 + 0.5)
      end
      return "[" .. table.concat(texts, ",") .. "]"
   end))
end

--- The first records of a list that pass a test.
local function first(size, list, passes)
   local page = {}
   for _, value in ipairs(list) do
      if #page < size and passes(value) then page[#page + 1] = value end
   end
   return page
end

it("says that a full page of one value hides others, and goes on", function()
   for _, is_inclusive in ipairs { true, false } do
      local run = run_of("at", function(p)
         return first(2, { 1, 2.1, 2.2, 2.3, 3 }, function(value)
            return not p or math.floor(value) > p - (is_inclusive and 1 or 0)
         end)
      end)
      assert.matches('"at":3', run:once())
      assert.matches("the one at 2", run.warnings.stuck_pages)
      assert.equal(run.warnings.stuck_pages, run.notice)
   end
end)

it("a time in the future does not hide the present", function()
   local list = { 1.8e9 - 5, 1.8e9 + 7200, 1.8e9 + 7201 }
   local run = run_of("at", function(p)
      return first(9, list, function(value) return value > (p or 0) end)
   end)
   run:live(run.api.now + 60000)
   table.insert(list, 2, 1.8e9 + 60)
   run:live(run.api.now + 30000)
   assert.equal(4, #run.records)
end)

it("ids that turn out to have no order are taken for names", function()
   local list = { 5, 7 }
   local run = run_of("id", function(p)
      local is_after = not p
      return first(2, list, function(value)
         local passes = is_after
         is_after = is_after or value == p
         return passes
      end)
   end)
   for _, id in ipairs { 3, 9, 1, 2 } do
      run:live(run.api.now + 60000)
      list[#list + 1] = id
   end
   run:once()
   assert.equal("5 7 3 9 1 2", table.concat(run.records, " "):gsub('{"id":(%d)[^}]*}', "%1"))
end)

it("says that a page with the newest first is full, but not that a list is short", function()
   for size, is_full in pairs { [3] = true, [7] = true, [9] = false } do
      local list = { 7, 6, 5, 4, 3, 2, 1 }
      local run = run_of("at", function(p)
         return first(size, list, function(value) return value > (p or 0) end)
      end)
      run:live(run.api.now + 60000)
      assert.same({}, run.warnings)
      table.insert(list, 1, 8)
      run:live(run.api.now + 60000)
      assert.equal(is_full, run.warnings.missed_pages ~= nil, size)
   end
end)

it("waits before it forgets records of a backlog, unless their time is old", function()
   for _, age_s in ipairs { 3, 3600 } do
      local list = {}
      for n = 1, 2100 do list[n] = (1.8e9 - age_s) * 1000 + n end
      local run = run_of("at", function(p)
         return first(500, list, function(value) return value > (p or 0) end)
      end)
      run:once()
      assert.same({ age_s == 3, {} }, { run.api.now > 1.8e12, run.warnings })
   end
end)
