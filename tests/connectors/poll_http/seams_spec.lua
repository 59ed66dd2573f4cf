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

function World:check()
   local counts, lost, repeated = {}, 0, 0
   self:live()
   self:live()
   for _, text in ipairs(self.run.records) do
      counts[text], repeated = true, repeated + (counts[text] and 1 or 0)
   end
   for _, text in ipairs(self.list) do lost = lost + (counts[text] and 0 or 1) end
   local warnings = self.run.warnings
   warnings.short_overlaps = nil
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
         world:add(30)
         local pass, due = world.run.api.pass, world.run.api.now + 25000
         function world.run.api.pass(api, ms)
            pass(api, ms)
            if api.now > due and world.made == 30 then world:add(COUNT) end
         end
         world:before(3 * SIZE, function() world:delete(100, 1) end)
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
      end)
   end
end

it("a new record does not undo the trace of a deletion", function()
   local world = new_world(KINDS.ids, true)
   world:add(COUNT)
   world:before(3600, function()
      world:delete(10, 1)
      world:before(3600 - SIZE, function() world:add(1) end)
   end)
   world:check()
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

it("tokens that can be used only once lead to no search", function()
   local world, used = new_world(KINDS.ids, true), {}
   world:add(COUNT)
   local answer = world.run.api.answer
   function world.run.api.answer(api, url)
      if not url:find("at=") then used = {} end
      if used[url] then return 400, {}, "" end
      used[url] = true
      return answer(api, url)
   end
   world:check()
end)

it("says so if all records near its place are gone", function()
   local world = new_world(KINDS.ids, false)
   world:add(COUNT + 2000)
   world:before(3600, function() world:delete(3000, 800) end)
   world:live()
   assert.matches("may be missed", world.run.warnings.shifted_pages)
   assert.equal(world.list[#world.list], world.run.records[#world.run.records])
end)
