--- top_keys: the largest keys of each window. The operator is a window itself, with the same ends
--- as the windows that it ranks, and one key for all their results. So it closes in the same batch,
--- and in a cluster it waits for the results of all instances. Changing rows are ranked by the
--- room operators/changes, and ranking.lua builds groups, ties and ranks from this stage.
local abi = require "tidemill.abi"
local changing = require "tidemill.operators.changes.aggregates"
local entries = require "tidemill.api.stages.entries"
local field_names = require "tidemill.api.field_names"
local inputs = require "tidemill.api.inputs"
local misorder = require "tidemill.api.misorder"
local options = require "tidemill.api.options"
local order = require "tidemill.api.order"
local ranking = require "tidemill.operators.windows.ranking"
local rooms = require "tidemill.api.rooms"
local rows = require "tidemill.operators.changes.rows"
local stages = require "tidemill.api.stages"
local step_names = require "tidemill.api.step_names"
local timing = require "tidemill.api.timing"
local values = require "tidemill.values.values"

local ffi, C = abi.ffi, abi.C
local type, next, is_above = type, next, order.is_above

local M = {}

-- Fields of an entry (entries.lua).
local SCORE, KEY = 6, 7

local function fail(format, ...)
   options.fail("top_keys: " .. format, ...)
end

--- Make a function that tells whether a key sorts before another one (engine/pipeline/data/key.h).
--- It encodes each list once, until `forget` is called.
---@return function is_before, function forget
local function make_key_order(linker)
   local buffer, write_key, known = linker.key, values.key, {}
   local function encoded(k)
      if not known[k] then
         write_key(buffer, k)
         known[k] = ffi.string(C.mill_buffer_data(buffer), C.mill_buffer_size(buffer))
      end
      return known[k]
   end
   local function is_before(a, b)
      local kind = type(a)
      if kind == type(b) and (kind == "string" or kind == "number") then return a < b end
      return encoded(a) < encoded(b)
   end
   return is_before, function() if next(known) then known = {} end end
end

--- Whether a list of entries is to be pruned. Ties stay, so the lengths for that double.
local function is_due(length, n)
   return length == n or length >= 2 * n + 16 and math.frexp(length / (2 * n + 16)) == 0.5
end

--- The accumulator is a list of entries. If it has n or more, the first n are sorted, so the n-th
--- is one that each new entry must beat, or with ties reach.
local function make_acc(linker, node)
   local f, n, make_entry = node.fn, node.n, entries.maker(linker, node)
   local is_before, forget_keys = make_key_order(linker)
   local function is_better(a, b)
      if a[SCORE] ~= b[SCORE] then return is_above(a[SCORE], b[SCORE]) end
      if is_before(a[KEY], b[KEY]) then return true end
      return not is_before(b[KEY], a[KEY]) and entries.comes_before(a, b)
   end
   local function prune(list)
      table.sort(list, is_better)
      forget_keys()
      for i = #list, n + 1, -1 do
         if node.ties and list[i][SCORE] == list[n][SCORE] then break end
         list[i] = nil
      end
   end
   local function loses(score, k, last)
      if score ~= last[SCORE] then return is_above(last[SCORE], score) end
      local is_after = not node.ties and is_before(last[KEY], k)
      forget_keys()
      return is_after
   end
   local acc, site = {}, misorder.site(node)
   function acc.init() return {} end
   function acc.add(list, v, k, time, i)
      local score = v
      if f then score = f(v, k) else order.refuse_row(v, n) end
      score = order.to_score(score, site)
      if list[n] and loses(score, k, list[n]) then return end
      local entry = make_entry(v, time, i)
      entry[SCORE], entry[KEY] = score, k
      list[#list + 1] = entry
      if is_due(#list, n) then prune(list) end
   end
   function acc.merge(a, b)
      for i = 1, #b do a[#a + 1] = b[i] end
      prune(a)
   end
   function acc.result(list)
      prune(list)
      local best = entries.values_of(list)
      for i = 1, #best do best[i] = { list[i][KEY], best[i] } end
      return node.finish_list and node.finish_list(best) or best
   end
   return acc
end

--- Turn a list of {key, value} into that of as_list.
local function finish_list(list)
   for i = 1, #list do list[i] = ranking.element_of(list[i][1], list[i][2]) end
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
   if not of and (not input.windowed or not input.inputs
      and input.last_stage and not input.last_stage.window) then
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

--- Complete the node of a stage that ranks the rows of another node.
---@param node table with `n`, `fn`, `shared_key` and `finish_list`
---@param input table
---@return table node
local function complete(node, input)
   node.window, node.windowed, node.event = window_for(input, node.n), input.windowed, input.event
   node.keyed, node.gives_pairs, node.is_ordered, node.emits = true, true, true, not node.as_list
   node.combine, node.gathers, node.built_in, node.make_acc = "lua", true, "top_keys", make_acc
   if input.changes then changing.adapt(node, input, true) end
   return node
end

local function add_stage(stream, node)
   return stages.add(stream, "windows", "top_keys", function()
      return complete(node, stream.node)
   end)
end

--- The method of streams.
---@return table stream
function M.method(stream, n, f, given)
   if type(f) == "table" and given == nil then f, given = nil, f end
   options.check_count("top_keys", "how many", n)
   local input, checked = stream.node, options.check("top_keys", OPTIONS, given)
   local aggregate = input.stands_for or input
   window_for(input, n) -- refuses the stream under the names of its own steps
   if f == nil and aggregate.parts and not aggregate.is_single then
      fail("summarize gives rows; name the field to sort by: top_keys(%d, %q)", n,
         aggregate.parts[1].name)
   end
   f = field_names.check_optional("top_keys", f)
   if checked.partition_by ~= nil or checked.ties or checked.rank then
      return ranking.add(stream, n, f, checked, add_stage)
   end
   return add_stage(stream, {
      n = n, fn = f, shared_key = '"all"', as_list = checked.as_list,
      finish_list = checked.as_list and finish_list or nil,
   })
end

return M
