-- "People who looked at this also looked at": for each item, those most often seen with it.
--
--   tidemill run --once scripts/recommend.lua
--
-- input   a folder of CSV files, header user,item (data/views/)
-- output  a folder for JSON rows [item, [{item, times}, ...]]; else they are printed
--
-- A batch gives the items whose counts have changed, so the last row of an item is its current one.
local mill = require "tidemill.v2"

local RECENT = 5 -- items that are remembered of a user
local KEPT, SHOWN = 50, 3 -- companions of an item
local output = mill.arg("output")

local job = mill.job("recommend", { batch = "1s" })

local function pair_with_recent(_, item, state, emit)
   if state.timing_out then return end
   local recent = state:get() or {}
   for _, other in ipairs(recent) do
      if other == item then return end
   end
   for _, other in ipairs(recent) do
      emit(item, other)
      emit(other, item)
   end
   table.insert(recent, 1, item)
   recent[RECENT + 1] = nil
   state:update(recent)
end

-- In a full list a new item replaces the last one and inherits its count (the Space-Saving
-- algorithm). So the state stays small, and an item that becomes popular still gets to the top.
local function count(list, item)
   local at = 1
   while at < KEPT and list[at] and list[at].item ~= item do at = at + 1 end
   local times = (list[at] and list[at].times or 0) + 1
   while at > 1 and list[at - 1].times < times do list[at], at = list[at - 1], at - 1 end
   list[at] = { item = item, times = times }
end

local function rank(item, others, state)
   local list = state:get() or {}
   for _, other in ipairs(others) do count(list, other) end
   state:update(list)
   return item, { unpack(list, 1, SHOWN) }
end

local best = job:file_stream(mill.arg("input", mill.beside("data/views/")), { format = "csv" })
   :map_to_pair(function(view) return view.user, view.item end)
   :map_with_state(pair_with_recent, { gives = "pairs", timeout = "30m" }):named("users")
   :group_by_key()
   :map_with_state(rank, { gives = "pairs" }):named("items")

if output then best:to_files(output, { roll = "10m" }) else best:print(100) end

job:test("the most frequent companion is first; a second look does not count", function(t)
   t:input("user,item", "ann,tea", "ann,rice", "ann,rice", "bob,tea")
   t:advance()
   t:expect { { "tea", { { item = "rice", times = 1 } } },
      { "rice", { { item = "tea", times = 1 } } } }
   t:input("user,item", "bob,pot", "cy,pot", "cy,tea")
   t:advance()
   t:expect { { "tea", { { item = "pot", times = 2 }, { item = "rice", times = 1 } } },
      { "pot", { { item = "tea", times = 2 } } } }
end)

return job
