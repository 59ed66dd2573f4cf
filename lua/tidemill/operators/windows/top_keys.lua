--- top_keys: the largest keys of each window. The operator is a window itself, with the same ends
--- as the windows that it ranks, and one key for all their results. So it closes in the same batch,
--- and in a cluster it waits for the results of all instances. Changing rows are ranked by the
--- room operators/changes.
local abi = require "tidemill.abi"
local accumulators = require "tidemill.api.stages.accumulators"
local changing = require "tidemill.operators.changes.aggregates"
local entries = require "tidemill.api.stages.entries"
local field_names = require "tidemill.api.field_names"
local inputs = require "tidemill.api.inputs"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local rows = require "tidemill.operators.changes.rows"
local step_names = require "tidemill.api.step_names"
local timing = require "tidemill.api.timing"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C
local type, error = type, error

local M = {}

-- Fields of an entry (entries.lua).
local SCORE, KEY = 6, 7

local function fail(format, ...)
   options.fail("top_keys: " .. format, ...)
end

--- Make a function that tells whether a key sorts before another one (engine/pipeline/data/key.h).
local function make_key_order(linker)
   local buffer, write_key = linker.key, values.key
   local function encoded(k)
      write_key(buffer, k)
      return ffi.string(C.mill_buffer_data(buffer), C.mill_buffer_size(buffer))
   end
   return function(a, b)
      local kind = type(a)
      if kind == type(b) and (kind == "string" or kind == "number") then return a < b end
      return encoded(a) < encoded(b)
   end
end

--- An element of the list of as_list: a row gets the key as one more field.
local function element_of(k, v)
   if views.is_view(v) or type(v) ~= "table" or v == values.null or #v > 0 or v.key ~= nil then
      return { key = k, value = v }
   end
   v.key = k
   return v
end

--- The accumulator is a list of entries. If it has n or more, the first n are sorted, so the n-th
--- is one that each new entry must beat.
local function make_acc(linker, node)
   local f, n, make_entry = node.fn, node.n, entries.maker(linker, node)
   local is_before = make_key_order(linker)
   local function is_better(a, b)
      if a[SCORE] ~= b[SCORE] then return a[SCORE] > b[SCORE] end
      if is_before(a[KEY], b[KEY]) then return true end
      return not is_before(b[KEY], a[KEY]) and entries.comes_before(a, b)
   end
   local function prune(list)
      table.sort(list, is_better)
      for i = #list, n + 1, -1 do list[i] = nil end
   end
   local acc = {}
   function acc.init() return {} end
   function acc.add(list, v, k, time, i)
      local score = v
      if f then score = f(v, k) end
      if not f and type(score) == "table" then
         error(('needs a number to sort by, not a row; name its field: top_keys(%d, "n")')
            :format(n), 0)
      end
      score = accumulators.to_score(score)
      local last = list[n]
      if last and (score < last[SCORE] or score == last[SCORE] and is_before(last[KEY], k)) then
         return
      end
      local entry = make_entry(v, time, i)
      entry[SCORE], entry[KEY] = score, k
      list[#list + 1] = entry
      if #list == n or #list >= 2 * n + 16 then prune(list) end
   end
   function acc.merge(a, b)
      for i = 1, #b do a[#a + 1] = b[i] end
      prune(a)
   end
   function acc.result(list)
      prune(list)
      local best = entries.values_of(list)
      for i = 1, #best do
         local k = list[i][KEY]
         best[i] = node.as_list and element_of(k, best[i]) or { k, best[i] }
      end
      return best
   end
   return acc
end

--- Turn a list of {key, value} into that of as_list.
local function finish_list(list)
   for i = 1, #list do list[i] = element_of(list[i][1], list[i][2]) end
   return list
end

--- Changing rows without windows are ranked in one window that never ends.
---@param input table
---@return table window
local function endless_window(input)
   local ms = rows.FOREVER_MS
   inputs.check_pairs("top_keys", input)
   return {
      kind = "tumbling", size = ms, slide = ms, pane = ms, emit = "update", is_endless = true,
   }
end

--- The window of a node's results, if keys can be compared in it.
---@param input table
---@param n integer
---@return table window
local function window_before(input, n)
   local of = input.windowed and timing.window_of(input)
   inputs.refuse_lost_window("top_keys", timing.find_window_loss(input))
   if not of and (not input.windowed or not input.inputs and not input.last_stage.window) then
      fail("needs the results of tumbling() or sliding() with their windows, as in "
         .. ':tumbling("1h"):count():top_keys(10), or of running(), but %s at %s gives none; the '
         .. "largest records of a batch are top(n, f)", step_names.of(input), input.line)
   elseif not of then
      fail("%s at %s has different windows; rank each stream by itself", step_names.of(input),
         input.line)
   elseif of.kind == "session" then
      fail("each key has sessions of its own, so there is no window to compare keys in. Put the "
         .. 'sessions into one first: :tumbling("1h"):sum():top_keys(%d)', n)
   elseif type(of.place) == "function" then
      fail("each key has a zone of its own, so there is no window to compare keys in. Give all "
         .. 'keys one zone; or put the results into one window first: :tumbling("1d"):sum()'
         .. ":top_keys(%d)", n)
   end
   return of
end

--- The window in which the rows of a node are ranked.
local function window_for(input, n)
   if input.changes and not input.windowed then return endless_window(input) end
   local of = window_before(input, n)
   return {
      kind = "tumbling", size = of.pane, slide = of.pane, pane = of.pane,
      emit = input.changes and "update" or "final", zone = of.zone, unit = of.unit,
      is_regrouped = true,
      shown_size = of.shown_size or of.kind == "sliding" and of.size or nil,
   }
end

local OPTIONS = rooms.options("Stream", "top_keys")

--- The method of streams. @return the fields of a node of windows.lua
function M.method(stream, n, f, given)
   if type(f) == "table" and given == nil then f, given = nil, f end
   options.check_count("top_keys", "how many", n)
   local input, as_list = stream.node, options.check("top_keys", OPTIONS, given).as_list
   local window, aggregate = window_for(input, n), input.stands_for or input
   if f == nil and aggregate.parts and not aggregate.is_single then
      fail("summarize gives rows; name the field to sort by: top_keys(%d, %q)", n,
         aggregate.parts[1].name)
   end
   local node = {
      window = window, keyed = true, windowed = input.windowed, event = input.event,
      is_ordered = true, shared_key = '"all"',
      combine = "lua", gathers = true, built_in = "top_keys", make_acc = make_acc, n = n,
      fn = field_names.check_optional("top_keys", f), as_list = as_list,
      emits = not as_list, gives_pairs = true, finish_list = as_list and finish_list or nil,
   }
   if input.changes then changing.adapt(node, input, true) end
   return node
end

return M
