--- The two operators around a join that lets each row keep its key:
---
---     (k, row) ─ join_key ─► (on(row), {k, row}) ─ the join ─ join_row ─► (k, row with its match)
---
--- nulls.lua says what becomes of a null key.
local editions = require "tidemill.api.editions"
local field_names = require "tidemill.api.field_names"
local key_parts = require "tidemill.api.key_parts"
local nulls = require "tidemill.operators.joins.nulls"
local operators = require "tidemill.api.operators"
local per_batch = require "tidemill.operators.aggregates.per_batch"
local records = require "tidemill.values.records"
local stages = require "tidemill.api.stages"
local step_names = require "tidemill.api.step_names"
local target_keys = require "tidemill.api.outputs.target_keys"
local unseen_fields = require "tidemill.api.unseen_fields"
local values = require "tidemill.values.values"

local has_fields = target_keys.has_fields
local null, type, with = values.null, type, records.with

local M = {}

--- Its node has `read`, which is `fn` but gives nil for a missing field; `key_length`, of a
--- list; `mark`, if rows with a null go on; and either `wraps`, or else `replaces`, the kind of the
--- script's own step. Without `fn`, it reads the key that the row has.
M.join_key = { gives = "same", moves = true }

---@param w table
---@param node table
---@return string k the variable with the new key
---@return string is_null an expression
local function write_reading(w, node)
   local k, has_null = w:fresh("k"), w:constant("has_null", nulls.has_null)
   local is_null = ("%s(%s, %d)"):format(has_null, k, node.key_length or 0)
   w:enter(node)
   if not node.fn then
      w:add("local %s = %s", k, w.key)
      return k, is_null
   end
   local arguments = node.wraps and w.keyed and w:value_arguments(node.fn) or w:arguments(node.fn)
   unseen_fields.write(w, node, node.fn, w.value, "on", "so none has a match")
   w:add("local %s = %s(%s)", k, w:constant("read" .. node.id, node.read), arguments)
   unseen_fields.write_result(w, node, k, "so none has a match")
   return k, is_null
end

---@param w table
---@param node table
function M.join_key.write(w, node)
   local k, is_null = write_reading(w, node)
   local mark = node.mark and w:constant("mark" .. node.id, node.mark)
   if not mark then
      w:skip_if(node, is_null)
   elseif node.wraps then -- with the row's own key, so that nulls are no hot key
      local own = w.key or w.time or "0"
      w:add("if %s then %s = {%s, has_null(%s, 0) and 0 or %s} end", is_null, k, mark, own, own)
   else
      w:add("if %s then %s = %s(%s, %d, %s) end", is_null, k, w:constant("marked", nulls.marked), k,
         node.key_length or 0, mark)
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
   if not node.fn then return {} end
   if not node.wraps then return { key = t:call_on_row(node.fn, row)[1] } end
   return { key = t.read(node.fn, row), value = t.terms.table { row.key, row.value } }
end

--- The node whose keys a node's pairs have; nil if the node makes them.
---@param node table
---@return table?
local function keys_from(node)
   local before, operator = node.left or node.input or (node.inputs or {})[1], operators.of(node)
   local makes_keys = node.fn and operator and (operator.gives ~= "same" or operator.moves)
   return not makes_keys and before and before.keyed and before or nil
end

--- How many parts the keys of a node's pairs have at least, if they are lists.
---@param node table
---@return integer?
local function parts_of(node)
   local before = keys_from(node)
   if before then return parts_of(before) end
   return node.fn and (key_parts.count(node.fn))
end

--- Whether an outer join may have given a node's pairs a null key. No stage passes one on.
---@param node table?
---@return boolean
local function may_be_null(node)
   if not node or node.stage then return false end
   for _, input in ipairs(node.inputs or {}) do
      if may_be_null(input) then return true end
   end
   return node.kind == "join_nulls" or not node.inputs and may_be_null(keys_from(node))
end

--- Give the left rows of a join the key that `on` names.
---@param join tidemill.Join
---@param stream table
---@param on string|string[]|function|nil
---@param right table the node of the other side
---@return table stream
function M.regroup(join, stream, on, right)
   if on == nil then return M.allow_nulls(join, stream, 1) end
   -- key_by { "id" } makes lists of one part, but the key of a table with one column is that value.
   if type(on) == "table" and #on == 1 and not parts_of(right) then on = on[1] end
   local read = field_names.check(join.name .. ": on", on, { is_key = true, may_lack = true })
   return stages.add_node(stream, {
      kind = "join_key", keyed = true, fn = read, read = read, wraps = true, title = join.name,
      key_length = key_parts.count(read), mark = join.keeps[1] and nulls.MARKS[1] or nil,
      gets_value_first = true, precedes_join = true,
   })
end

--- Put a join_key in place of a key_by. That step may have other readers, so it stays in the graph.
---@param stream table after the step
---@param mark table?
---@return table stream
local function replace_step(stream, mark)
   local step = stream.node
   local names = field_names.of(step.fn)
   local read = field_names.check(step_names.of(step),
      field_names.only(step.fn) or names[1] and names or step.fn,
      { of_pairs = step.input.keyed, is_key = true, may_lack = true })
   local own = stages.add_node({ node = step.input, job = step.job }, {
      kind = "join_key", replaces = step.kind, keyed = true, fn = step.fn, read = read,
      key_length = key_parts.count(step.fn), mark = mark, batch_scope = per_batch.of(stream),
   })
   own.node.title, own.node.line, step.is_optional = step_names.of(step), step.line, true
   own.node.name, step.name = step.name, nil
   return own
end

--- Whether a join takes null keys on one side. A plain join does so only in v2.
---@param join tidemill.Join
---@param side integer
---@return boolean
local function takes_nulls(join, side)
   if join.spans_batches then return true end
   return (join.keeps[side] and editions.follows or editions.silences)("null_keys")
end

--- Let a row whose key is null have no match, if key_by just before the join has found that null,
--- or an earlier outer join has passed it on.
---@param join tidemill.Join
---@param stream table
---@param side integer
---@return table stream
function M.allow_nulls(join, stream, side)
   local step, mark = stream.node, join.keeps[side] and nulls.MARKS[side] or nil
   if step.kind == "map_keys" or step.kind == "key_by" and not step.input.keyed then
      return takes_nulls(join, side) and replace_step(stream, mark) or stream
   end
   if not may_be_null(step) then return stream end
   return stages.add_node(stream, {
      kind = "join_key", keyed = true, title = join.name, key_length = parts_of(step), mark = mark,
      keeps_place = true, is_optional = true, precedes_join = true,
   })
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
      left = unwraps and left or nil,
      restore = make_restorer(given.as, unwraps), computes = { given.as or false, unwraps },
   })
   if restored.node.changes and left.changes and right.changes then
      local changes = restored.node.changes
      changes.shares_keys = left.changes.shares_keys or right.changes.shares_keys
      if unwraps then changes.renamed_by = matches.node.changes.from end
   end
   return left.keyed and restored or restored:values()
end

return M
