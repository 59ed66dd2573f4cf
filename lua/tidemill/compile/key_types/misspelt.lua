--- Warns of a function that reads a name which is almost that of a table's column. A condition
--- would take the nil for a value. Other names may be of fields that a step has added.
local collections = require "tidemill.values.collections"
local similar = require "tidemill.api.similar"
local step_names = require "tidemill.api.step_names"
local unseen = require "tidemill.api.unseen"

local M = {}

--- The stages of tables for which the script shows the fields that it reads.
---@param plan table
---@return table[] nodes
function M.find_tables(plan)
   local found = {}
   for _, stage in ipairs(plan.stages) do
      local seen = stage.node.column_types and stage.node.seen_fields
      if type(seen) == "table" and not seen[2] then found[#found + 1] = stage.node end
   end
   return found
end

---@param facts table of a table's stage
---@return string[] names
local function columns_of(facts)
   local names = {}
   for _, member in ipairs(collections.sorted_keys(facts)) do
      names[#names + 1] = member:match("^%.(.*)")
   end
   return names
end

--- A column that the table gets later withdraws its warning.
---@param node table of M.find_tables
---@param facts table
function M.warn(node, facts)
   local columns = columns_of(facts)
   for _, name in ipairs(collections.sorted_keys(node.seen_fields)) do
      local watch = unseen.name { step = ("%s at %s"):format(step_names.of(node), node.line),
         holder = "row", kind = "column", name = name, effect = "which the script reads", most = 1 }
      if facts["." .. name] then
         watch:found()
      elseif similar.find(name, columns) then
         watch:missed(columns)
      end
   end
end

return M
