-- What the scripts of this folder share. Its text is in the archives, like theirs.
local mill = require "tidemill"

local M = { KEYS = { "a", 7, { "b", 1 }, "late" } }

--- The events of events.py. Each portion is one batch.
function M.events(job)
   return job:file_stream("in", { format = "json", max_records_per_batch = 30 })
end

function M.timed(job)
   return M.events(job):event_time("t", { max_delay = "700ms" })
end

--- Pairs of an event's key and of what `value_of` makes of the event; by default its number v.
function M.keyed(events, value_of)
   return events:map_to_pair(function(e)
      if value_of then return M.KEYS[e.k], (value_of(e)) end
      return M.KEYS[e.k], e.v
   end)
end

--- All streams of pairs go to `out`, as rows [name, key, value] or [name, key, value, start, end].
function M.write(streams)
   local names, all = {}, nil
   for name in pairs(streams) do names[#names + 1] = name end
   table.sort(names)
   for _, name in ipairs(names) do
      local rows = streams[name]:map(function(key, value, window)
         if value == nil then value = mill.null end
         return { name, key, value, window and window.start_ms, window and window.end_ms }
      end)
      all = all and all:union(rows) or rows
   end
   all:to_files("out")
end

function M.add(a, b) return a + b end

M.COUNT_AND_SUM = {
   init = function() return { n = 0, sum = 0 } end,
   add = function(acc, v) acc.n, acc.sum = acc.n + 1, acc.sum + v end,
   merge = function(a, b) a.n, a.sum = a.n + b.n, a.sum + b.sum end,
   result = function(acc) return { acc.n, acc.sum } end,
}

--- Each kind of value has its own stored form. Many values have the same rank.
local function rank(v) return type(v) == "number" and v % 10 or 4 end
local SHAPES = {
   text = { function(e) return ("x"):rep(e.v) .. e.id end, function(v) return #v end },
   table = { function(e) return { id = e.id, v = e.v } end, function(v) return v.v end },
   record = { function(e) return e end, function(v) return v.v end },
   null = { function(e) return e.v % 2 == 0 and mill.null or e.v end, rank },
   flag = { function(e) return e.v % 2 == 0 end, function(v) return v and 1 or 0 end },
   large = { function(e) return 1152921504606846976LL + e.id end, rank },
}

M.SHAPE_NAMES = { "flag", "large", "null", "record", "table", "text", "twice" }

--- Streams of pairs by the name of their kind of value: {pairs, the function that ranks a value}.
function M.shapes(events)
   local twice = events:flat_map(function(e)
      return { { k = e.k, v = e.v + 10 }, { k = e.k, v = e.v } }
   end)
   local all = { twice = { M.keyed(twice), rank } }
   for _, name in ipairs(M.SHAPE_NAMES) do
      all[name] = all[name] or { M.keyed(events, SHAPES[name][1]), SHAPES[name][2] }
   end
   return all
end

return M
