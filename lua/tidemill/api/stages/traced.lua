--- The lineage of the aggregates of all windows, and of joins: `lineage` of api/stages.lua.
local aggregates = require "tidemill.api.aggregates"
local timing = require "tidemill.api.timing"
local window_zones = require "tidemill.api.window_zones"

local M = {}

---@param node table
---@return string
local function describe_windows(node)
   local w = node.window or { size = node.covers, slide = node.every }
   return table.concat({ w.kind or "", w.size, w.slide, w.zone or "", w.unit or "" }, " ")
end

-- Each notes what the aggregate keeps, and returns the term of its result. `of` stands for the
-- records of a key and window.
local function of_parts(t, node, row, of)
   local fields = {}
   for _, part in ipairs(node.parts) do
      local counts_all = part.kind == "count" and not part.fn
      local read = counts_all and t.terms.symbol("each record") or t.read(part.fn, row)
      local asked = part.asked and table.concat(part.asked.numbers, " ")
      t:keeps("aggregate", read, { name = part.name, kind = aggregates.kind_of(part) })
      fields[part.name] = t.result(part.kind, read, of, t.terms.constant(asked))
   end
   return node.is_single and fields.value or t.terms.table(fields)
end

local function of_accumulator(t, node, row, of)
   local acc, state, other = node.acc, t.terms.STATE, t.terms.symbol("other")
   local add, merge = t.call(acc.add, state, row.value, row.key), t.call(acc.merge, state, other)
   local first = t.call(acc.init, row.key)[1]
   local adding = t.terms.make("steps", nil, { add.effects, add[1] })
   t:keeps("fold", first, { name = "init" })
   t:keeps("fold", adding, { name = "add" })
   t:keeps("fold", t.terms.make("steps", nil, { merge.effects, merge[1] }), { name = "merge" })
   local whole = t.result("aggregate", adding, first, of)
   return acc.result and t.call(acc.result, whole, row.key, row.window)[1] or whole
end

local function of_function(t, node, row, of)
   local outcome = t.call(node.fn, t.terms.symbol("a"), t.terms.symbol("b"))
   t:keeps_value(row.value)
   t:keeps("fold", outcome[1])
   return t.result("reduce", row.value, outcome[1], of)
end

local function of_top(t, node, row, of)
   local score = t.read(node.fn, row)
   local count = node.n + (node.ties and 0.5 or 0)
   t:keeps_value(row.value)
   t:keeps("fold", score, { name = "rank" })
   t:keeps("count", t.terms.symbol(node.ties and node.n .. " with ties" or tostring(node.n)),
      { kind = tostring(count) })
   if node.emits then return row.value, t.result("top_keys", score, of, t.terms.constant(count)) end
   return t.result(node.built_in, row.value, score, of, t.terms.constant(count))
end

local function of_values(t, node, row, of)
   local name = node.elements or node.built_in or node.combine
   if name == "count" then return t.result(name, row.origin, of) end
   local read = t.read(node.fn, row)
   if name == "list" or name == "single" then t:keeps_value(read) else t:keeps("value", read) end
   return name == "single" and read or t.result(name, read, of)
end

---@param node table
---@return function
local function way_of(node)
   if node.parts then return of_parts end
   if node.acc then return of_accumulator end
   if node.n then return of_top end
   return node.combine == "lua" and not node.built_in and of_function or of_values
end

local function keep_zone(t, node, row)
   local zone_of = window_zones.function_of(node)
   if zone_of then t:keeps("time", t.call(zone_of, row.key)[1], { name = "zone" }) end
end

---@param t table compile/lineage.lua
---@param node table a top_keys with as_list
---@param key table
---@return table term
local function key_of_list(t, node, key)
   return node.is_grouped and t.terms.field(key, 1) or t.terms.constant("all")
end

---@param t table compile/lineage.lua
---@param node table
---@param row table
---@return table row
function M.lineage(t, node, row)
   local is_endless = node.window and node.window.is_endless
   local windows = t.terms.constant(describe_windows(node))
   local time = is_endless and t.terms.NIL or row.time
   local key = node.by_value and row.value or row.key
   local origin = t.result("windows", key, windows, time, row.origin)
   t:keeps_key(row)
   keep_zone(t, node, row)
   t:rule("ttl", node.ttl)
   t:rule("correct_for", node.window and node.window.correct_for)
   local value, chosen = way_of(node)(t, node, row, origin)
   local window = t.result("window", time, windows)
   return t.with(row, {
      key = node.as_list and key_of_list(t, node, key) or key, value = value,
      origin = chosen or origin, window = window, time = not is_endless and window or nil,
   })
end

--- Whether a window only groups the final results of another, and so closes in the same batch.
---@param node table
---@return true?
function M.follows_input(node)
   local regroups = node.window.is_new or node.built_in == "top_keys"
   return regroups and (node.reads_changes or timing.comes_at_once(node.input)) or nil
end

--- The lineage of all joins that keep records.
---@param t table compile/lineage.lua
---@param node table
---@param left table
---@param right table
---@return table row
function M.of_join(t, node, left, right)
   local either = t.terms.either
   for input, row in ipairs { left, right } do
      t:keeps_key(row, input)
      t:keeps_value(row.value, input)
   end
   t:rule("within", node.within)
   if node.fn then t:rule(t.read(node.fn, left)) end
   local key = either { left.key, right.key }
   return t.with(left, {
      key = key, value = t.terms.table { left = left.value, right = right.value },
      time = either { left.time, right.time },
      origin = t.result("join", key, either { left.origin, right.origin }),
   })
end

return M
