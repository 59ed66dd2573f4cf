--- pairs and next for scripts, in an order that is the same in every Lua state, run and machine.
---
--- Lua's own order depends on how strings hash, which differs between states. A job that makes its
--- streams in a pairs loop would be a different job in each worker. A function that joins a table's
--- members would give a different row when its epoch runs again.
---
--- pairs gives numbers, long integers, strings and then booleans, each ascending. Keys
--- without an order (tables, functions, decimals) come last, in Lua's order. next is ordered
--- only while a script is loaded, because its first call must sort all keys. So a loop over next is
--- faster, where the order does not matter.
---
--- C sorts the keys (engine/pipeline/script/marshal/keys.c). So Lua runs no loop but the script's
--- own, and LuaJIT compiles that loop.
local sorted_keys = require("tidemill.values.marshal").sorted_keys

local M = {}

local next, type, error, rawget = next, type, error, rawget

-- A loop's place in its table is {table, keys, the number of the last key}.
local function step(place)
   local keys, i = place[2], place[3] + 1
   if i > keys[0] then return end
   place[3] = i
   local key = keys[i]
   local value = rawget(place[1], key)
   if value or value == false then return key, value end -- `~= nil` calls a struct's __eq
   return step(place) -- the loop's body removed this key
end

local function refuse(name, t)
   error(("bad argument #1 to '%s' (table expected, got %s)"):format(name, type(t)), 3)
end

function M.pairs(t)
   if type(t) ~= "table" then refuse("pairs", t) end
   return step, { t, sorted_keys(t), 0 }, nil
end

-- `last` is the place of the last call of next while a script is loaded.
local is_loading, last = false, { i = 0, count = 0, keys = {} }

local function begin_at(t, key)
   local keys = sorted_keys(t)
   last = { t = t, i = 0, keys = keys, count = keys[0] }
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
      if value or value == false then return key, value end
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
