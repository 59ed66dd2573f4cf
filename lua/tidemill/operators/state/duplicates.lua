--- drop_duplicates: a variant of the stage of map_with_state (api/stages.lua). C finds the records
--- that go on, and each is a group (engine/operators/state/duplicates.h).
local groups = require "tidemill.api.stages.groups"
local time_order = require "tidemill.operators.state.time_order"

local M = {}

local HEAD = {
   write = function(w, node)
      groups.read_value(w)
      w:add("if v == nil then v = %s end", w:upvalue("null", { kind = "runtime" }))
      w:unmark("v")
      if node.event then w:set_time("g.start_ms") end
   end,
}

---@return table head
function M.head() return HEAD end

---@param node table
---@return table
function M.describe(node)
   return {
      has_state = true,
      bound = { ms = node.within and node.within + (node.takes_late or 0), option = "within" },
      settings = {
         drops_duplicates = true, within_ms = node.within, has_timers = node.has_timers,
         is_by_time = node.is_by_time, only_frees = true, takes_values = true,
         drops_missed = node.drops_missed,
         takes_late_ms = node.is_by_time and node.takes_late or nil,
         forgets_keys = node.within and node.refuses_late,
         memory_ms = node.within and 2 * node.within + 1,
      },
   }
end

---@param t table compile/lineage.lua
---@param node table
---@param row table
---@return table row
function M.lineage(t, node, row)
   t:keeps_key(row)
   t:rule("within", node.within)
   t:rule(t.result("first of", row.key))
   return t.with(row, { key = t.terms.NIL })
end

M.parsed = "passes"
M.gives_changes, M.takes_states = true, true
M.gather, M.takes_bytes = time_order.gather, time_order.takes_bytes

return M
