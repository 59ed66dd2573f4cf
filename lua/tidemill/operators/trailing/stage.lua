--- The stage of over() and ewma(). Records wait for the watermark as for in_time_order. Then one
--- loop reads what the aggregates take of them, C moves the windows (engine/operators/trailing),
--- and the other loop begins with each record and its results.
local groups = require "tidemill.api.stages.groups"
local reading = require "tidemill.operators.trailing.reading"
local summary = require "tidemill.api.stages.summary"
local time_order = require "tidemill.operators.state.time_order"
local units = require "tidemill.api.units"
local unseen_fields = require "tidemill.api.unseen_fields"

local M = {}

local TOTALS = { sum = true, avg = true }

---@param w table the writer of a loop
---@param node table
local function write_reading(w, node)
   groups.read_value(w)
   w:unmark("v")
   w:enter(node)
   for i, part in ipairs(node.needs_value and {} or node.parts) do
      unseen_fields.write(w, node, part.fn, "v", "part" .. i .. "_",
         "so none counts in its aggregate")
   end
   w:add("if %s(g, v, k) then cnt[%d].lacking = cnt[%d].lacking + 1 end",
      w:made("read" .. node.id, node, reading.make, "read"), node.id, node.id)
end

--- In place of a sum that needs too many digits, C gives the reason.
local function checked_total(result)
   if type(result) == "string" then error(result, 0) end
   return result
end

--- A group's cells are the record, and the result of each aggregate.
---@param w table
---@param node table
local function write_row(w, node)
   local fields = {}
   groups.read_value(w)
   w:unmark("v")
   w:enter(node)
   w:constant("checked_total", checked_total)
   for i, part in ipairs(node.parts) do
      local result = ("value_of(cells[g.first + %d])"):format(i)
      if TOTALS[part.kind] then result = "checked_total(" .. result .. ")" end
      fields[i] = node.is_single and result or ("[%q] = %s"):format(part.name, result)
   end
   w:add("v = {record = v, result = %s}",
      node.is_single and fields[1] or "{" .. table.concat(fields, ", ") .. "}")
   w:constant("keep_object", summary.keep_object)
   w:add(summary.keep_object_code(node, "v.result"))
   w:set_time("g.start_ms")
end

---@param node table
---@return table head
function M.head(node)
   return {
      write = write_row,
      keep = reading.is_needed(node) and { calls = true, write = write_reading } or nil,
   }
end

--- For C, `previous` is `last`, read before the record is added.
---@param node table
---@return table[] parts, integer bits of the previous ones
local function parts_for_engine(node)
   local parts, bits = {}, 0
   for i, part in ipairs(node.parts) do
      parts[i] = part
      if part.kind == "previous" then
         parts[i] = { name = part.name, stored_name = part.stored_name, kind = "last" }
         bits = bits + 2 ^ (i - 1)
      end
   end
   return parts, bits
end

---@param node table
---@return table
function M.describe(node)
   local parts, previous_parts = parts_for_engine(node)
   local is_endless = node.rows == "all"
   return {
      has_state = true, summary = parts,
      bound = { ms = node.size or node.forget_ms, option = not node.size and "ttl" or nil },
      detail = is_endless and "all rows" or node.rows and "a number of rows",
      settings = {
         is_by_time = true, has_timers = true, only_frees = true, takes_values = true,
         size_ms = node.size or node.forget_ms, half_life_ms = node.half_life,
         rows = not is_endless and node.rows or nil, is_endless = is_endless,
         reads_values = reading.is_needed(node), previous_parts = previous_parts,
         memory_ms = node.size and node.size + 1,
      },
   }
end

--- A shorter window is right at once, and a longer one lacks the records that have left.
---@param t table compile/lineage.lua
---@param node table
---@return string length of the window
local function keep_length(t, node)
   local terms = t.terms
   local length = node.rows and node.rows .. " rows"
      or units.format_duration(node.half_life or node.size)
   if node.half_life then
      t:keeps("fold", terms.make("=", nil, { terms.symbol("half_life"), terms.constant(length) }))
   elseif node.rows ~= "all" then
      t:keeps("count", terms.symbol(length), { kind = ("%d"):format(node.size or node.rows) })
      t:rule("over", length)
   end
   t:rule("ttl", node.forget_ms)
   return length
end

---@param t table compile/lineage.lua
---@param node table
---@param row table
---@return table row
function M.lineage(t, node, row)
   local terms, fields = t.terms, {}
   t:keeps_key(row)
   local length = keep_length(t, node)
   local of = t.result(node.kind, row.key, row.time, row.origin, terms.constant(length))
   for _, part in ipairs(node.parts) do
      local counts_all = part.kind == "count" and not part.fn
      local read = counts_all and terms.symbol("each record") or t.read(part.fn, row)
      t:keeps("aggregate", read, { name = part.name, kind = part.kind })
      fields[part.name] = t.result(part.kind, read, of)
   end
   return t.with(row, { window = terms.NIL, value = terms.table {
      record = row.value, result = node.is_single and fields.value or terms.table(fields),
   } })
end

M.gives_changes = true
M.gather, M.takes_bytes = time_order.gather, time_order.takes_bytes

return M
