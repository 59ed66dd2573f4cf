--- What one step needs of the values that it gets (values/needs.lua). The answer is nil unless the
--- step is known to be repeatable: to give the same for the same row, and to do nothing else.
--- It is asked while compile/kept_fields.lua runs, which lends the job `summary_of`.
local field_names = require "tidemill.api.field_names"
local needs = require "tidemill.values.needs"
local parts = require "tidemill.operators.changes.parts"

local M = {}

---@param node table
---@param f function
---@param n integer the argument that is the value
---@param result tidemill.Need
---@param has_key boolean? its first result is a key
---@return tidemill.Need?
local function of_function(node, f, n, result, has_key)
   local names, need = field_names.of(f), {}
   if not names[1] then return node.job.summary_of(f):need(n, result, has_key) end
   for _, name in ipairs(names) do need[name] = not field_names.only(f) or result end
   return need
end

--- Of a node whose function takes a record, or a key and a value.
---@param node table
---@param result tidemill.Need
---@param has_key boolean?
---@return tidemill.Need?
local function of_row(node, result, has_key)
   return of_function(node, node.fn, node.input.keyed and 2 or 1, result, has_key)
end

---@param a tidemill.Need?
---@param b tidemill.Need?
---@return tidemill.Need?
local function both(a, b) return a and b and needs.unite(a, b) end

--- By the kind of a node. Each gets what is needed of the values that the node gives.
---@type table<string, fun(node: table, after: tidemill.Need): tidemill.Need?>
local OPERATORS = {
   map = of_row,
   map_to_pair = function(node, after) return of_row(node, after, true) end,
   map_values = function(node, after) return of_function(node, node.fn, 1, after) end,
   map_keys = function(node, after) return both(of_row(node, true), after) end,
   key_by = function(node, after) return both(of_row(node, true), node.input.keyed or after) end,
   filter = function(node, after) return both(of_row(node, {}), after) end,
   keys = function() return {} end,
   values = function(_, after) return after end,
   flat_map = function(node) return both(of_row(node, true), true) end,

   join_key = function(node, after)
      if not node.fn then return after end
      if not node.wraps then return both(of_row(node, true), after) end
      return both(of_function(node, node.fn, 1, true), needs.of_field(after, 2))
   end,

   join_row = function(node, after)
      local own = {}
      for name, need in pairs(after ~= true and after or {}) do
         own[name] = name ~= node.as and need or nil
      end
      local left = after == true or own
      return { left = node.unwraps and { [2] = left } or left,
         right = node.as and needs.of_field(after, node.as) }
   end,
}
OPERATORS.union, OPERATORS.join_nulls = OPERATORS.values, OPERATORS.values
OPERATORS.flat_map_values, OPERATORS.flat_map_to_pair = OPERATORS.flat_map, OPERATORS.flat_map

--- Of an operator that works on one row at a time.
---@param node table
---@param after tidemill.Need of the values that it gives
---@return tidemill.Need?
function M.of_operator(node, after)
   local rule = not node.stage and not node.output and OPERATORS[node.kind]
   return rule and rule(node, after) or nil
end

---@param node table
---@return tidemill.Need?
local function of_aggregates(node)
   local need = {} ---@type tidemill.Need?
   if node.former_stage or node.window.place then return nil end
   for _, part in ipairs(parts.of(node)) do
      if part.fn then need = both(need, of_function(node, part.fn, 1, true)) end
      if parts.takes_value(part) then need = both(need, true) end
   end
   return need
end

--- Whether the script's functions in a value, or in lists of values, are repeatable.
---@param node table
---@param value any
---@return boolean
local function are_repeatable(node, value)
   for i = 1, type(value) == "table" and table.maxn(value) or 0 do
      if not are_repeatable(node, value[i]) then return false end
   end
   return not node.job.summary_of(value):is_of_script()
      or of_function(node, value, 1, true) ~= nil
end

--- Of a stage other than a join. Its ledger must hide from it that a row has come again.
---@param node table
---@return tidemill.Need?
function M.of_stage(node)
   if not node.reads_changes or node.wants_repeats or node.key_of then return nil end
   if node.stage == "changing_aggregates" or node.stage == "changing_sessions" then
      return of_aggregates(node)
   end
   return (node.stage == "shown" or node.stage == "changes")
      and are_repeatable(node, node.computes) or nil
end

return M
