--- The sources whose records are the rows of a table, and the sources whose events wait for their
--- first rows (engine/job/epoch/lags.h).
---
--- The node of a table has `is_table`. That of a join of events with rows has `awaited_side`: the
--- input with the rows.
local graph = require "tidemill.compile.graph"
local inputs = require "tidemill.api.inputs"

local M = {}

---@param plan table
---@param node table
---@return integer[] sources of the tables that lead to the node
local function table_sources_of(plan, node)
   return graph.sources_of(plan.source_of, { inputs = inputs.find(node, "is_table") })
end

---@param awaits integer[][]
---@param from integer
---@param to integer
---@return boolean is_found whether `from` is `to`, or waits for it through any others
local function leads_to(awaits, from, to)
   local list, seen = { from }, { [from] = true }
   for _, source in ipairs(list) do
      for _, awaited in ipairs(awaits[source]) do
         list[#list + 1] = not seen[awaited] and awaited or nil
         seen[awaited] = true
      end
   end
   return seen[to] == true
end

--- Sources that would wait for each other cannot: of two joins, the first one decides.
---@param awaits integer[][]
---@param events integer[]
---@param tables integer[]
local function add_waits(awaits, events, tables)
   for _, source in ipairs(events) do
      for _, awaited in ipairs(tables) do
         if not leads_to(awaits, awaited, source) then table.insert(awaits[source], awaited) end
      end
   end
end

---@param plan table
---@return table<integer, boolean> is_table by source
---@return integer[][] awaits by source, the sources that it waits for
function M.find(plan)
   local is_table, awaits = {}, {}
   for i in ipairs(plan.sources) do awaits[i] = {} end
   for _, stage in ipairs(plan.stages) do
      local node, side = stage.node, stage.node.awaited_side
      for _, source in ipairs(node.is_table and graph.sources_of(plan.source_of, node) or {}) do
         is_table[source] = true
      end
      if side then
         add_waits(awaits, graph.sources_of(plan.source_of, node.inputs[3 - side]),
            table_sources_of(plan, node.inputs[side]))
      end
   end
   return is_table, awaits
end

return M
