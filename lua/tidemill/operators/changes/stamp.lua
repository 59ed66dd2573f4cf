--- stamp: sets a field to the time at which a row has got its value.
---
--- Changing rows go through a stage that stores them with their stamps, as a lookup's do
--- (passing.lua). So they keep them when later steps compute the rows again.
local clock = require "tidemill.api.clock"
local inference = require "tidemill.operators.changes.inference"
local latest = require "tidemill.operators.changes.latest"
local options = require "tidemill.api.options"
local passing = require "tidemill.operators.changes.passing"
local records = require "tidemill.values.records"
local stages = require "tidemill.api.stages"
local views = require "tidemill.values.views"

---@param v any
local function check_record(v)
   if type(v) == "table" or views.is_view(v) then return end
   error(("needs a value with fields, not %s"):format(options.show(v)), 0)
end

---@param v any
---@param name string
---@param control ffi.cdata*
---@return any
local function stamped(v, name, control)
   check_record(v)
   return (records.with(v, { [name] = clock.now_of(control) }))
end

---@param w table
---@param node table
local function write(w, node)
   local v = w:fresh("v")
   w:add("local %s = %s(%s, %q, ctl)", v, w:constant("stamped", stamped), w.value,
      node.stamp_field)
   w.value, w.word = v, nil
end

---@param t table compile/lineage.lua
---@param node table
---@param row table
---@return table row
local function lineage(t, node, row)
   return t.with(row, { value = t.result("stamp", t.terms.constant(node.stamp_field), row.value) })
end

---@param node table
---@return table
local function describe(node)
   local described = latest.describe(node)
   described.settings.follows_input, described.detail = true, node.stamp_field
   return described
end

---@param w table
---@param node table
local function gather(w, node)
   local v = w:fresh("v")
   w:add("local %s if not %s[4] then", v, w.key) -- else the row is withdrawn
   write(w, node)
   w:add("%s = %s end", v, w.value)
   w.value = v
   latest.gather(w, node)
end

--- The stage of latest(), for rows that it stamps first. They follow its input, whatever that is.
local STAGE = setmetatable({ describe = describe, gather = gather, lineage = lineage },
   { __index = latest })

--- A value without fields must fail before the ledger, so that its last version is withdrawn.
local function key_of_pair(k, v) return { check_record(v) or false, k } end
local function key_of_record(v) return { check_record(v) or false, false } end

---@param stream table of changing rows
---@param name string
---@return table stream
local function stamp_rows(stream, name)
   local renamed_by = stream.node.changes.renamed_by
   inference.doubt_moves(stream.node, "stamp", "it may get a new stamp with the same value")
   if renamed_by and (stream.node.changes.shares_keys or not stream.node.keyed) then
      inference.note(stream.job, "stamp: after %s, a row that moves gets a new stamp. Give each "
         .. "row a key of its own, and put :running():last() before it. If that does not matter, "
         .. "add -- lint: ignore T114", renamed_by)
   elseif renamed_by then
      stream = stages.add_node(stream, passing.with_lasting_ids(stream.node, "stamp"))
   end
   local input = stream.node
   local before, node = passing.around(input, "stamp", input.keyed and key_of_pair or key_of_record)
   node.kind, node.variant, node.stamp_field = "stamp", STAGE, name
   return stages.add_node(stages.add_node(stream, before), node)
end

return {
   gives = "same",
   lineage = lineage,

   method = function(stream, name)
      if type(name) ~= "string" or name == "" then
         options.fail('stamp: needs the name of the field for the time, such as "changed_at"')
      end
      if stream.node.changes then return nil, stamp_rows(stream, name) end
      return { stamp_field = name }
   end,

   write = function(w, node)
      w:enter(node)
      write(w, node)
   end,
}
