-- Goal: each record of a backlog comes once, although its pages shift while they are read.
-- Method: a list whose links are offsets, and which changes between two requests.
local simulation = require "tests.connectors.poll_http.simulation"

local SIZE, COUNT = 200, 4400
local KINDS = {
   ["ids"] = { format = '{"id":"u%d","time":%d}' },
   ["no names"] = { format = '{"text":"u%d","time":%d}' },
   ["an old cursor"] = { format = '{"id":"u%d","time":%d}', cursor = "time", key = "id" },
}

local World = {}
World.__index = World

local function new_world(kind, is_falling, size)
   local list = { is_reversed = is_falling }
   local run = simulation.run_of_list({ cursor = kind.cursor, key = kind.key }, list, size or SIZE)
   return setmetatable({ kind = kind, list = list, run = run, made = 0 }, World)
end

function World:add(count)
   for n = self.made + 1, self.made + count do
      self.list[#self.list + 1] = self.kind.format:format(n * 7919 % 10007, 1.7e9 + n)
   end
   self.made = self.made + count
end

--- The records come at once, after the job has caught up with others.
function World:add_later(count, before)
   local api = self.run.api
   local pass, due = api.pass, api.now + 25000
   before = before or 30
   self:add(before)
   function api.pass(_, ms)
      pass(api, ms)
      if api.now > due and self.made == before then self:add(count) end
   end
end

--- @param at counts from the first record that the API lists
function World:delete(at, count)
   local list = self.list
   for _ = 1, count do table.remove(list, list.is_reversed and #list + 1 - at or at) end
end

--- Call a function once, just before the page at an offset is first answered.
function World:before(offset, change)
   function self.list.on_request(at)
      if at ~= offset then return end
      self.list.on_request = nil
      change()
   end
end

function World:live() self.run:live(self.run.api.now + 40000) end

--- @param warning the one that is due
function World:check(warning)
   local counts, lost, repeated = {}, 0, 0
   self:live()
   self:live()
   for _, text in ipairs(self.run.records) do
      counts[text], repeated = true, repeated + (counts[text] and 1 or 0)
   end
   for _, text in ipairs(self.list) do lost = lost + (counts[text] and 0 or 1) end
   local warnings = self.run.warnings
   assert(not warning or warnings[warning], warning)
   if self.may_expire then warnings.expired_pages = nil end
   self.has_short_overlaps = warnings.short_overlaps
   warnings.short_overlaps, warnings[warning or ""] = nil, nil
   -- Without names, one record that has gone and one that was hidden look like a change.
   if self.kind == KINDS["no names"] and (warnings.shifted_pages or ""):find("set key") then
      warnings.shifted_pages = nil
   end
   assert.same({ lost = 0, repeated = 0, warnings = {} },
      { lost = lost, repeated = repeated, warnings = warnings })
end

for name, kind in pairs(KINDS) do
   for order, is_falling in pairs { oldest = false, newest = true } do
      local function case(title, prepare)
         it(("%s (%s, the %s first)"):format(title, name, order), function()
            local world = new_world(kind, is_falling)
            prepare(world)
            world:check()
         end)
      end

      case("a deletion before each page hides nothing", function(world)
         local highest = 0
         world:add(COUNT)
         function world.list.on_request(at)
            if at > highest then world:delete(at - 50, 2) end
            highest = math.max(highest, at)
         end
      end)

      case("a job that has caught up checks the first pages too", function(world)
         world:add_later(COUNT)
         world:before(3 * SIZE, function() world:delete(100, 1) end)
      end)

      case("so does one that remembers a long list", function(world)
         world:add_later(COUNT, 1900)
         local at = is_falling and 600 or 2400
         function world.list.on_request(asked)
            if asked ~= at or world.made == 1900 then return end
            world.list.on_request = nil
            world:delete(at - 300, 1)
         end
      end)

      case("it finds its place after many deletions and a kill", function(world)
         world:add(COUNT)
         world:before(3600, function()
            world.run.calls_left = 0
            world:delete(10, 3 * SIZE + 7)
         end)
      end)

      case("it finds its place after many new records", function(world)
         world:add(COUNT)
         world:before(3600, function() world:add(5 * SIZE + 7) end)
      end)

      case("it finds its place after the links have expired", function(world)
         world:add(COUNT)
         world:before(3600, function() world.list.era = 1 end)
         world.may_expire = true
      end)
   end
end

it("a new record does not undo the trace of a deletion", function()
   for _, at in ipairs { 3600, COUNT - SIZE } do
      local world = new_world(KINDS.ids, true)
      world:add(COUNT)
      world:before(at, function()
         world:delete(10, 1)
         world:before(at - SIZE, function() world:add(1) end)
      end)
      world:check()
   end
end)

it("a deletion that leaves the last page empty hides nothing", function()
   local world = new_world(KINDS.ids, true)
   world:add(COUNT + 1)
   world:before(COUNT, function() world:delete(10, 1) end)
   world:check()
end)

it("pages that are larger than the trail are checked too", function()
   for _, is_falling in ipairs { false, true } do
      local world = new_world(KINDS.ids, is_falling, 900)
      world:add(6000)
      world:before(4500, function() world:delete(10, 3) end)
      world:check()
   end
end)

it("a record that is listed twice is no trail", function()
   local world = new_world(KINDS["no names"], true)
   world:add(COUNT)
   world.list[COUNT - 3750] = world.list[COUNT - 3120]
   world:check()
end)

it("tokens that can be used only once lead to a warning, and no search", function()
   for _, count in ipairs { 1000, 1800, COUNT } do
      local world, used = new_world(KINDS.ids, true), {}
      world:add(count)
      local answer = world.run.api.answer
      function world.run.api.answer(api, url)
         if not url:find("at=") then used = {} end
         if used[url] then return 400, {}, "" end
         used[url] = true
         return answer(api, url)
      end
      world:check(count > 1000 and "shifted_pages" or nil)
   end
end)

it("says so if all records near its place are gone", function()
   local world = new_world(KINDS.ids, false)
   world:add(COUNT + 2000)
   world:before(3600, function() world:delete(3000, 800) end)
   world:live()
   assert.matches("may be missed", world.run.warnings.shifted_pages)
   assert.equal(world.list[#world.list], world.run.records[#world.run.records])
end)

it("a search goes on after errors", function()
   local world = new_world(KINDS.ids, true, 100)
   world:add(COUNT)
   world:before(4000, function() world.list.era = 1 end)
   local answer = world.run.api.answer
   function world.run.api.answer(api, url)
      local status, headers, body = answer(api, url)
      return api.requests % 15 == 0 and 429 or status, headers, body
   end
   world:check()
end)

it("a known record that slips through a later pass does not come again", function()
   local world = new_world(KINDS.ids, false)
   world:add(COUNT)
   local pass = world.run.api.pass
   function world.run.api.pass(api, ms)
      pass(api, ms)
      if #world.run.records < COUNT or ms < 10000 or world.list.era then return end
      world.list.era = 1
      world:before(COUNT - 1000, function()
         world:delete(10, 1)
         world:add(5)
      end)
   end
   world:check "expired_pages"
   assert.is_nil(world.has_short_overlaps)
end)

it("nor does one that slips when a backlog is begun again", function()
   local world = new_world(KINDS.ids, true)
   world:add_later(COUNT)
   world:before(1800, function()
      world:before(1000, function() world:delete(10, 1) end)
   end)
   world:check()
end)

it("an id that records share is no name", function()
   local world = new_world({ format = '{"id":"sensor","n":%d,"time":%d}' }, false)
   world:add(COUNT)
   world:before(3600, function() world:delete(10, 1) end)
   world:check()
   world:add(3 * SIZE)
   world:check()
end)

it("a field that differs in each answer repeats nothing", function()
   for _, is_falling in ipairs { false, true } do
      local world, answers = new_world(KINDS.ids, is_falling), 0
      world:add(COUNT)
      function world.list.on_request()
         answers = answers + 1
         for n = 600, COUNT - 600, 100 do
            world.list[n] = ('{"id":"u%d","time":%d,"url":%d}'):format(-n, 1.7e9 + n, answers)
         end
      end
      world:live()
      assert.same({ COUNT }, { #world.run.records, world.run.warnings.shifted_pages })
   end
end)

it("the seam is checked at which such a field turns up, or the job says that it is not", function()
   for _, padding in ipairs { 0, 3000 } do -- of a long record, only a digest is kept
      local world, answers, began = new_world(KINDS.ids, false), 0, nil
      world:add(COUNT)
      world.list[1500] = world.list[1500]:gsub("}", ',"x":"' .. ("x"):rep(padding) .. '"}')
      local late, index = table.remove(world.list, 1601), 1700
      function world.list.on_request(at)
         answers, began = answers + 1, began or world.run.api.now
         if late and at == 1600 and world.run.api.now > began then -- after the wait for overlap
            table.insert(world.list, 1601, late)
            world:delete(10, 1)
            late = nil
         end
         world.list[index] = ('{"id":"x","time":%d,"age":%d}'):format(1.7e9 + index + 1, answers)
      end
      world:live()
      local warnings = world.run.warnings
      assert(warnings.restless_fields)
      assert.equal(padding > 0, warnings.shifted_pages ~= nil)
      if padding == 0 then assert.equal(COUNT, #world.run.records) end
   end
end)

it("long links leave room in the position", function()
   local world = new_world(KINDS.ids, false, 100)
   local answer = world.run.api.answer
   function world.run.api.answer(api, url)
      local status, headers, body = answer(api, url)
      headers.link = headers.link and headers.link:gsub(">", "&x=" .. ("x"):rep(2000) .. ">")
      return status, headers, body
   end
   world:add(COUNT)
   world:check()
end)

it("the small pages at the end of a feed lead to no search", function()
   local api, heads
   api = simulation.played_api({ key = "id" }, function(path)
      local at, texts = tonumber(path:match("after=(%d+)") or 0), {}
      heads, api.now = (heads or 0) + (at == 0 and 1 or 0), api.now + 200
      for n = at + 1, math.min(at + SIZE, COUNT + (api.now - 1.8e12) / 400) do
         texts[#texts + 1] = ('{"id":%d}'):format(n)
      end
      return "[" .. table.concat(texts, ",") .. "]",
         { link = ("<?after=%d&r=%d>; rel=next"):format(at + #texts, api.requests) }
   end)
   local run = simulation.new(api)
   run:live(api.now + 30000)
   assert(#run.records > COUNT and heads < 8, heads)
end)

it("goes on if the record is deleted whose id leads to the next page", function()
   for _, sign in ipairs { 1, -1 } do
      local ids = {}
      for n = 1, COUNT do ids[n] = n end
      local function name(n) return "u" .. n * 7919 % 10007 end
      local options = { cursor = "id", parameter = "after" }
      local run = simulation.new(simulation.played_api(options, function(path)
         local after, at, texts = path:match("after=(%w+)"), nil, {}
         if after == name(3600) and ids[3600] == 3600 then table.remove(ids, 3600) end
         for i, n in ipairs(ids) do at = name(n) == after and i or at end
         if after and not at then return nil end
         for i = (at or 0) + 1, math.min((at or 0) + SIZE, #ids) do
            texts[#texts + 1] =
               ('{"id":"%s","created":%d}'):format(name(ids[i]), 1.7e9 + sign * ids[i])
         end
         return "[" .. table.concat(texts, ",") .. "]"
      end))
      run:live(run.api.now + 40000)
      assert.same({ COUNT, {} }, { #run.records, run.warnings })
   end
end)
