--- Finds out what the operators after a join do with the sides of its pairs {left =, right =}:
--- whether they only read their fields, or also put them into a row. Then no tables have to be made
--- of records (values/joined.lua).
local summary = require "tidemill.analysis.summary"

local M = {}

local KNOWN = { read = "read", placed = "placed" }

--- @param known tidemill.Summary of a function
---@param n integer the argument that is the pair
---@return table {left =, right =}: "read" if only the side's fields are read; "placed" if it is
---   also returned, alone or in a new table; nil if anything else is done with it
function M.uses(known, n)
   local members = known:argument(n).members
   if not members then return {} end
   return { left = KNOWN[members.left or "read"], right = KNOWN[members.right or "read"] }
end

local PAIR_IS = { map = 2, map_to_pair = 2, filter = 2, map_values = 1 }
local PLACED, READ = { left = "placed", right = "placed" }, { left = "read", right = "read" }

--- What may be done with a side by one function and by the next.
local function both(a, b)
   if a == "placed" and b or b == "placed" and a then return "placed" end
   return a and b
end

--- What the stage or output does that gets whole pairs.
local function uses_of_end(node)
   if not node or node.make_writer then return {} end
   if node.output then return PLACED end
   local keeps_bytes = node.window and node.built_in == "top" and node.fn
   return keeps_bytes and M.uses(summary.to_optimize(node), 1) or {}
end

--- The same of an operator. Only an output may get what it places in a row.
local function uses_of_operator(operator, next_node)
   local node = operator.node
   if node.kind == "join_nulls" then return READ end
   if not PAIR_IS[node.kind] then return {} end
   local uses = M.uses(summary.to_optimize(node), PAIR_IS[node.kind])
   local makes_row = (node.kind == "map" or node.kind == "map_values") and next_node
      and next_node.output and not next_node.make_writer
   if makes_row then return uses end
   return { left = uses.left == "read" and "read" or nil,
      right = uses.right == "read" and "read" or nil }
end

--- The same if the loop calls the operator's mill.with, and so gets what is placed
--- (compile/changed.lua); else nil.
local function uses_of_changed(changed, node)
   if not changed or changed.node ~= node then return nil end
   changed.has_sides = true
   return M.uses(summary.to_optimize(node, changed.compute), PAIR_IS[node.kind])
end

--- What the operators after a join do with its pairs.
---@param after table {operators =, node = the stage or output at their end; nil for a tee,
---   changed =}
---@return table as M.uses returns
function M.after(after)
   local all = READ
   for i, operator in ipairs(after.operators) do
      local uses = uses_of_changed(after.changed, operator.node)
         or uses_of_operator(operator, i == #after.operators and after.node)
      all = { left = both(all.left, uses.left), right = both(all.right, uses.right) }
      if operator.node.kind ~= "filter" and operator.node.kind ~= "join_nulls" then return all end
   end
   local uses = uses_of_end(after.node)
   return { left = both(all.left, uses.left), right = both(all.right, uses.right) }
end

return M
