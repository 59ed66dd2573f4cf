--- pairs and next for scripts, in an order that is the same in every Lua state, run and machine.
---
--- Lua's own order depends on how strings hash, which differs between states. A job that makes its
--- streams in a pairs loop would be a different job in each worker. A function that joins a table's
--- members would give a different row when its epoch runs again.
---
--- pairs gives numbers and 64-bit integers, then strings, then booleans, each ascending. Keys
--- without an order (tables, functions, other cdata) come last, in Lua's order. next is ordered
--- only while a script is loaded, because its first call must sort all keys. So a loop over next is
--- faster, where the order does not matter.
---
--- Compared to Lua's pairs, a loop over 5 keys takes 1.2 times as long, over 8 keys 2 times, over
--- 1,000 keys 9 times. A loop over a list takes the same time.
local is_integer = require("tidemill.values.integers").is_one

local M = {}

local next, type, error, rawget, min = next, type, error, rawget, math.min

local RUN = 8 -- so many keys are sorted by insertion
local KEPT_MAX = 1024 -- a place with a longer list of keys is not used again

local RANKS = { number = 1, string = 2, boolean = 3 }

local function rank_of_other(key) return is_integer(key) and 1 or 4 end

local function comes_before(a, b)
   if type(a) == "string" and type(b) == "string" then return a < b end
   local p, q = RANKS[type(a)] or rank_of_other(a), RANKS[type(b)] or rank_of_other(b)
   if p ~= q then return p < q end
   -- 2^60 and 2LL^60 are equal, but two keys.
   if p == 1 then return a < b or type(a) ~= type(b) and a == b and type(a) == "number" end
   return p == 3 and b and not a
end

--- Sort keys[from .. to] by insertion, which is stable and compiles well.
local function sort_run(keys, from, to)
   for i = from + 1, to do
      local key, at = keys[i], i - 1
      while at >= from and comes_before(key, keys[at]) do
         keys[at + 1] = keys[at]
         at = at - 1
      end
      keys[at + 1] = key
   end
end

--- Merge source[from .. middle - 1] and source[middle .. to] into target[from .. to].
local function merge(source, target, from, middle, to)
   local a, b = from, middle
   for i = from, to do
      if a < middle and (b > to or not comes_before(source[b], source[a])) then
         target[i] = source[a]
         a = a + 1
      else
         target[i] = source[b]
         b = b + 1
      end
   end
end

--- A stable merge sort. table.sort is not stable and not compiled; here it takes five times as
--- long.
---@return table the sorted keys: `keys` or a new table
local function sort_many(keys, count)
   for from = 1, count, RUN do sort_run(keys, from, min(from + RUN - 1, count)) end
   local other, width = {}, RUN
   while width < count do
      for from = 1, count, 2 * width do
         merge(keys, other, from, min(from + width, count + 1), min(from + 2 * width - 1, count))
      end
      keys, other, width = other, keys, 2 * width
   end
   return keys
end

--- Whether the keys are 1, 2, 3...
local function is_list(keys, count)
   for i = 1, count do
      if keys[i] ~= i then return false end
   end
   return true
end

--- Put a table's keys into `keys`, in order. @return table keys (or another), integer count
local function collect(t, keys)
   local count = 0
   for key in next, t do
      count = count + 1
      keys[count] = key
   end
   if count <= RUN then
      sort_run(keys, 1, count)
   elseif not is_list(keys, count) then
      keys = sort_many(keys, count)
   end
   return keys, count
end

-- A loop's place in its table is {t=, keys=, count=, i=}. When a loop has ended, the next one uses
-- its place again, so short loops make no garbage.
local ENDED = {}
local spare = false

-- It has no loop itself, so that LuaJIT compiles it into the loop that calls it.
local function step(place)
   local i = place.i + 1
   place.i = i
   if i <= place.count then
      local key = place.keys[i]
      local value = rawget(place.t, key)
      if value ~= nil then return key, value end
      return step(place) -- the loop's body removed this key
   end
   place.t = ENDED
   if i <= KEPT_MAX then spare = place end
end

local function refuse(name, t)
   error(("bad argument #1 to '%s' (table expected, got %s)"):format(name, type(t)), 3)
end

function M.pairs(t)
   if type(t) ~= "table" then refuse("pairs", t) end
   local place = spare
   if place then spare = false else place = { t = t, keys = {}, count = 0, i = 0 } end
   place.t, place.i = t, 0
   place.keys, place.count = collect(t, place.keys)
   return step, place, nil
end

-- `last` is the place of the last call of next while a script is loaded.
local is_loading, last = false, { i = 0, count = 0, keys = {} }

local function begin_at(t, key)
   last = { t = t, i = 0 }
   last.keys, last.count = collect(t, {})
   while key ~= nil and last.keys[last.i] ~= key do
      last.i = last.i + 1
      if last.i > last.count then error("invalid key to 'next'", 4) end
   end
end

local function next_in_order(t, key)
   if key == nil or last.t ~= t or last.keys[last.i] ~= key then begin_at(t, key) end
   while last.i < last.count do
      last.i = last.i + 1
      key = last.keys[last.i]
      local value = rawget(t, key)
      if value ~= nil then return key, value end
   end
   return nil
end

function M.next(t, key)
   if type(t) ~= "table" then refuse("next", t) end
   if is_loading then return next_in_order(t, key) end
   return next(t, key)
end

function M.is_loading() return is_loading end

--- Say whether a script is being loaded.
function M.set_loading(yes)
   is_loading, last = yes, { i = 0, count = 0, keys = {} }
end

return M
