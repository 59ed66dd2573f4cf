--- count, reduce, count_by_value, count_by_key, reduce_by_key and combine_by_key: one value for
--- each key, or one for all records.
--- Each worker folds its records in a table. At the end of the batch, the workers' values are
--- folded.
local aggregates = require "tidemill.api.aggregates"
local accumulators = require "tidemill.api.stages.accumulators"
local folds = require "tidemill.api.stages.folds"
local groups = require "tidemill.api.stages.groups"
local inputs = require "tidemill.api.inputs"
local options = require "tidemill.api.options"
local per_batch = require "tidemill.operators.aggregates.per_batch"
local summary = require "tidemill.api.stages.summary"
local timing = require "tidemill.api.timing"

local methods = {}

---@param stream table
---@param call string
---@return string
local function total_way(stream, call)
   if timing.has_sessions(stream.node) then
      return ('For the sessions of each hour, write :key_by(|| -> "all"):tumbling("1h"):%s')
         :format(call)
   elseif stream.node.windowed then
      return ('For each window, write :key_by(|| -> "all"):by_window():%s'):format(call)
   end
   return ('For all input, write :key_by(|| -> "all"):running():%s'):format(call)
      .. (stream.node.keyed and ", or :running():" .. call .. " for each key" or "")
end

function methods.count(stream)
   per_batch.check("count", stream, total_way(stream, "count()"))
   return { combine = "count", global = true, emits_if_empty = true, combines_batch = true }
end

function methods.reduce(stream, f)
   if stream.node.keyed then
      options.fail("reduce: works on records; take values() first, or use reduce_by_key")
   end
   local node = aggregates.node_of("reduce", f)
   per_batch.check("reduce", stream, total_way(stream, "reduce(f)"))
   node.global, node.combines_batch = true, true
   return node
end

function methods.count_by_value(stream)
   inputs.check_records("count_by_value", stream.node)
   return { combine = "count", by_value = true, keyed = true, combines_batch = true }
end

function methods.reduce_by_key(stream, f)
   inputs.check_pairs("reduce_by_key", stream.node)
   local node = aggregates.node_of("reduce_by_key", f)
   node.keyed, node.combines_batch = true, true
   return node
end

function methods.count_by_key(stream)
   inputs.check_pairs("count_by_key", stream.node)
   return { combine = "count", keyed = true, combines_batch = true }
end

--- create(value), add(acc, value) and merge(acc, acc).
function methods.combine_by_key(stream, create, add, merge)
   inputs.check_pairs("combine_by_key", stream.node)
   options.check_function("combine_by_key", create)
   options.check_function("combine_by_key", add)
   options.check_function("combine_by_key", merge)
   return {
      combine = "lua", keyed = true, acc = { create = create, add = add, merge = merge },
      combines_batch = true,
   }
end

--- A row of several aggregates for each key.
function methods.summarize_by_key(stream, given)
   inputs.check_pairs("summarize_by_key", stream.node)
   local node = aggregates.check_row("summarize_by_key", given)
   node.keyed, node.combines_batch = true, true
   return node
end

--- Find the slot of a key. A word that is itself the key has its slot by the word's number.
local function find_slot(w, t, key)
   local cache, slot = w:table(t, "cache"), w:table(t, "slot")
   w:add("local q")
   if w.word and w.depth == 0 then
      local known = w:upvalue(("known%d"):format(t),
         { kind = "known", stage = t, splitter = w.word_splitter, field = "known" })
      local slot_of_word = w:upvalue(("known%d_slot"):format(t),
         { kind = "known", stage = t, splitter = w.word_splitter, field = "slot" })
      w:add("if %s == r then q = %s[%s] if q == 0 then q = %s(%s, %s) end", key, known, w.word,
         slot_of_word, key, w.word)
      w:add("else q = %s[%s] or %s(%s) end", cache, key, slot, key)
   else
      w:add("q = %s[%s] or %s(%s)", cache, key, slot, key)
   end
end

local MERGED = { write = groups.read_value }

local PARTS = {
   calls = true,
   write = function(w, node)
      groups.read_value(w)
      w:enter(node)
      if node.fn then return groups.fold_by_function(w, node) end
      accumulators.merge(w, node)
      accumulators.finish(w, node)
   end,
}

local SUMMARIES = { calls = true, write = summary.finish }

return {
   methods = methods,

   describe = function(node)
      return {
         has_table = true, summary = node.parts,
         settings = { emits_if_empty = node.emits_if_empty or false },
      }
   end,

   gather = function(w, node, t)
      if node.global then
         w:add("local q = 1")
      else
         find_slot(w, t, node.by_value and w.value or w.key)
      end
      w:add("local s = %s.slots[q]", w:table(t, "pointer"))
      if node.parts then
         summary.add(w, t, node)
      elseif node.acc then
         accumulators.add(w, t, node)
      else
         folds.write(w, t, node)
      end
   end,

   head = function(node)
      return node.parts and SUMMARIES or node.combine == "lua" and PARTS or MERGED
   end,

   is_native = function(node, input)
      return node.combine == "count" -- of pairs there is always a loop, which makes them
         and (input == "lines" or input == "words" or input == "records" and node.global)
   end,
}
