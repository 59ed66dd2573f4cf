--- A list without a cursor whose records change. Its habits come from a seed.
local mock_api = require "tests.connectors.poll_http.mock_api"
local simulation = require "tests.connectors.poll_http.simulation"

local M = {}

local List = {}
List.__index = List

function List:stamp(row)
   self.clock = self.clock + 1
   row.updated, row.version = self.clock, row.version + 1
   return row
end

function List:add()
   local row = self:stamp { n = #self.rows + 1, version = 0 }
   row.created, row.place, self.rows[row.n] = self.clock, self.clock, row
end

function List:edit(index)
   local row = self:stamp(self.rows[index])
   if not self.is_by_change then return end
   row.place = self.clock
   table.insert(self.rows, table.remove(self.rows, index))
end

--- In a shop, each record is edited twice, soon after its creation.
function List:change()
   local roll, count = self.roll, #self.rows
   if roll(2) == 1 then return self:add() end
   if not self.is_shop then
      return self:edit(roll(2) == 1 and roll(count) or math.max(count + 1 - roll(6), 1))
   end
   for _ = 1, 2 do
      local index = math.max(count + 1 - roll(25), 1)
      while self.rows[index] and self.rows[index].version > 2 do index = index + 1 end
      if self.rows[index] then self:edit(index) end
   end
end

function List:change_some(count)
   for _ = 1, self.is_busy and count or 0 do self:change() end
end

function List:text(row)
   return ('{"id":%s,"n":%d,"version":%d,"created_at":%d,"updated_at":%d}'):format(
      self.has_names and ('"u%x"'):format(row.n * 7919 % 100003) or row.n, row.n, row.version,
      row.created, row.updated)
end

--- @return the row that the API lists at an index, and what a link says to go on after it
function List:at(index)
   local row = self.rows[self.is_falling and #self.rows + 1 - index or index]
   return row, self.by_offset and index or (self.is_falling and -row.place or row.place)
end

function List:answer(path)
   if self.is_hasty and self.roll(6) == 1 then self:change_some(self.haste) end
   local after, texts, last = tonumber(path:match("after=(%-?%d+)")) or -math.huge, {}, nil
   local link
   for index = 1, #self.rows do
      local row, place = self:at(index)
      if texts[self.size] then
         link = ("<?after=%d>; rel=next"):format(last)
         break
      end
      if place > after then texts[#texts + 1], last = self:text(row), place end
   end
   return "[" .. table.concat(texts, ",") .. "]", { link = link }
end

function List:pass(ms)
   self:change_some(self.is_shop and ms / 250 or ms >= 2000 and self.roll(4) - 1 or 0)
end

function List:describe()
   local habits = {}
   for name, value in pairs(self) do habits[#habits + 1] = value == true and name or nil end
   table.sort(habits)
   return ("pages of %d: %s"):format(self.size, table.concat(habits, " "))
end

local function new_list(seed)
   local roll = mock_api.dice(seed)
   local list = setmetatable({ roll = roll, rows = {}, clock = 1.7e9 }, List)
   for _, habit in ipairs { "is_by_change", "is_falling", "by_offset", "names_order", "has_past",
      "is_hasty", "has_names", "has_kills", "is_shop" } do
      list[habit] = roll(2) == 1
   end
   local count = seed % 10 == 0 and 2500 or ({ 3, 12, 45, 130 })[roll(4)]
   list.size = count > 1000 and 25 * roll(3) or ({ 5, 10, 30 })[roll(3)]
   list.haste = list.is_shop and seed % 6 ~= 3 and list.size or 1 -- changes between two requests
   for _ = 1, count do
      list:add()
      if list.has_past and roll(2) == 1 then list:edit(roll(#list.rows)) end
   end
   return list
end

--- In the order of creation, each record comes once. In that of change, its last version comes,
--- unless the job has said that it cannot tell the order.
local function judge(list, run)
   local last = {}
   for _, text in ipairs(run.records) do
      local n, version = text:match('"n":(%d+),"version":(%d+)')
      n, version = tonumber(n), tonumber(version)
      local is_repeat = last[n] and (version <= last[n] or not list.is_by_change)
      if is_repeat then return n .. " comes twice" end
      last[n] = version
   end
   local needs_last = list.is_by_change and (list.names_order or not run.warnings.edited_records)
   for _, row in ipairs(list.rows) do
      if not last[row.n] or needs_last and last[row.n] ~= row.version then
         return ("%d, version %d is lost"):format(row.n, row.version)
      end
   end
end

local function api_of(list)
   local order = list.is_by_change and "updated" or "created"
   local url = "http://127.0.0.1/" .. (list.names_order and "?sort=" .. order or "")
   local api = simulation.played_api({ key = "id", url = url }, function(path)
      return list:answer(path)
   end)
   function api.pass(_, ms)
      api.now = api.now + ms
      list:pass(ms)
   end
   return api
end

--- @return what is wrong, and the run
function M.run(seed)
   local list = new_list(seed)
   local roll, api = list.roll, api_of(list)
   local run = simulation.new(api)
   if not list.is_shop then run:live(api.now + 15000) end
   local ending = api.now + 200000
   list.is_busy = true
   while api.now < ending do
      run:live(ending, list.has_kills and roll(#list.rows > 1000 and 400 or 40) or nil)
      api:pass(roll(15000))
   end
   list.is_busy = false
   for _ = 1, 20 do -- a record that has slipped far comes with a sweep
      run:live(api.now + 200000)
      if not judge(list, run) then return nil, run end
   end
   return ("seed %d (%s): %s"):format(seed, list:describe(), judge(list, run)), run
end

return M
