--- The two operators around a join that lets each row keep its key:
---
---     (k, row) ─ join_key ─► (on(row), {k, row}) ─ the join ─ join_row ─► (k, row with its match)
---
--- A null cannot be a key. Where a row with one must go on, its key is an empty list, or has one,
--- and so matches nothing.
local editions = require "tidemill.api.editions"
local field_names = require "tidemill.api.field_names"
local inference = require "tidemill.operators.changes.inference"
local per_batch = require "tidemill.operators.aggregates.per_batch"
local records = require "tidemill.values.records"
local stages = require "tidemill.api.stages"
local step_names = require "tidemill.api.step_names"
local target_keys = require "tidemill.api.outputs.target_keys"
local unseen_fields = require "tidemill.api.unseen_fields"
local values = require "tidemill.values.values"

local has_fields, is_nothing = target_keys.has_fields, target_keys.is_nothing
local null, type, with = values.null, type, records.with

local M = {}

--- Whether a key, or a part of it, is null.
---@param k any
---@param count integer? of its parts, if that is known
---@return boolean
local function has_null(k, count)
   if is_nothing(k) then return true end
   if type(k) ~= "table" then return false end
   for i = 1, count or values.list_length(k) or table.maxn(k) do
      if is_nothing(k[i]) then return true end
   end
   return false
end

--- Its node has `read`, which is `fn` but gives nil for a missing field; `keeps_nulls`; and either
--- `replaces`, the kind of the script's own step with its `null_key`, or else `wraps`.
M.join_key = { gives = "same", moves = true }

---@param w table
---@param node table
function M.join_key.write(w, node)
   local k, names = w:fresh("k"), field_names.of(node.fn)
   local arguments = node.wraps and w.keyed and w:value_arguments(node.fn) or w:arguments(node.fn)
   w:enter(node)
   unseen_fields.write(w, node, node.fn, w.value, "on", "so none has a match")
   w:add("local %s = %s(%s)", k, w:constant("read" .. node.id, node.read), arguments)
   local is_null = ("%s(%s, %s)"):format(w:constant("has_null", has_null), k,
      names[2] and #names or "nil")
   if node.keeps_nulls then
      local spread = ("{{}, %s}"):format(w.key or w.time or "0") -- so that they are no hot key
      w:add("if %s then %s = %s end", is_null, k, node.null_key or spread)
   else
      w:skip_if(node, is_null)
   end
   if node.wraps then
      local v = w:fresh("v")
      w:add("local %s = {%s, %s}", v, w.key or "true", w.value)
      w.value, w.own_view = v, nil
   end
   w.keyed, w.key, w.word = true, k, nil
end

---@param t table compile/lineage.lua
---@param node table
---@param row table
---@return table parts
function M.join_key.lineage(t, node, row)
   if not node.wraps then return { key = t:call_on_row(node.fn, row)[1] } end
   return { key = t.read(node.fn, row), value = t.terms.table { row.key, row.value } }
end

--- key_by { "id" } makes lists of one part, but the key of a table with one column is that value.
---@param node table
---@return boolean
local function has_list_keys(node)
   local f = inference.find_key_maker(node).fn
   return field_names.of(f)[1] ~= nil and not field_names.only(f)
end

--- Give the left rows of a join the key that `on` names.
---@param join tidemill.Join
---@param stream table
---@param on string|string[]|function|nil
---@param right table the node of the other side
---@return table stream
function M.regroup(join, stream, on, right)
   if on == nil then return M.allow_nulls(join, stream, 1) end
   if type(on) == "table" and #on == 1 and not has_list_keys(right) then on = on[1] end
   local read = field_names.check(join.name .. ": on", on, { is_key = true, may_lack = true })
   return stages.add_node(stream, {
      kind = "join_key", keyed = true, fn = read, read = read, wraps = true,
      keeps_nulls = join.keeps[1], title = join.name,
   })
end

local NULL_KEYS = { "{}", "{{}}" } -- of the two sides, which must not match

--- Let the key_by just before a join find a null: the row then has no match. A plain join does so
--- only in v2, for the rows that it keeps. That step may have other readers, so the join gets one
--- of its own.
---@param join tidemill.Join
---@param stream table
---@param side integer
---@return table stream
function M.allow_nulls(join, stream, side)
   local step = stream.node
   local makes_keys = step.kind == "key_by" or step.kind == "map_keys"
   if not makes_keys then return stream end
   if not (join.spans_batches or join.keeps[side] and editions.follows("null_keys")) then
      return stream
   end
   local names = field_names.of(step.fn)
   local read = field_names.check(step_names.of(step),
      field_names.only(step.fn) or names[1] and names or step.fn,
      { of_pairs = step.input.keyed, is_key = true, may_lack = true })
   local own = stages.add_node({ node = step.input, job = step.job }, {
      kind = "join_key", replaces = step.kind, title = step_names.of(step), keyed = true,
      fn = step.fn, read = read, keeps_nulls = join.keeps[side], null_key = NULL_KEYS[side],
      batch_scope = per_batch.of(stream),
   })
   own.node.line, step.is_optional = step.line, true
   own.node.name, step.name = step.name, nil
   return own
end

--- Makes the function that turns a result of the join into a row.
---@param as string? without it, the row stays as it was
---@param is_wrapped boolean
---@return fun(k: any, sides: table): any, any
local function make_restorer(as, is_wrapped)
   return function(k, sides)
      local row = sides.left
      if is_wrapped and row then
         k, row = row[1], row[2]
      elseif is_wrapped then
         k = { as, k } -- a right row without a partner must not take the key of a left row
      end
      if not as then return k, row end
      local match = sides.right
      if type(match) == "nil" then match = null end
      return k, with(has_fields(row) and row or { value = row }, { [as] = match })
   end
end

M.join_row = { gives = "same", moves = true }

---@param w table
---@param node table
function M.join_row.write(w, node)
   local k, v = w:fresh("k"), w:fresh("v")
   w:enter(node)
   w:add("local %s, %s = %s(%s, %s)", k, v, w:constant("restore" .. node.id, node.restore), w.key,
      w.value)
   w:unmark(v)
   w.key, w.value = k, v
end

---@param t table compile/lineage.lua
---@param node table
---@param row table
---@return table parts
function M.join_row.lineage(t, node, row)
   local field = t.terms.field
   local key, value = row.key, field(row.value, "left")
   if node.unwraps then key, value = field(value, 1), field(value, 2) end
   return { key = key,
      value = node.as and t.terms.table({ [node.as] = field(row.value, "right") }, value) or value }
end

--- Turn the results of a join back into its left rows.
---@param matches table their stream
---@param left table the node before M.regroup
---@param right table
---@param given table `on` and `as`
---@return table stream
function M.restore(matches, left, right, given)
   local unwraps = given.on ~= nil
   local restored = stages.add_node(matches, {
      kind = "join_row", keyed = true, as = given.as, unwraps = unwraps,
      restore = make_restorer(given.as, unwraps), computes = { given.as or false, unwraps },
   })
   if restored.node.changes and left.changes and right.changes then
      restored.node.changes.shares_keys = left.changes.shares_keys or right.changes.shares_keys
   end
   return left.keyed and restored or restored:values()
end

return M
