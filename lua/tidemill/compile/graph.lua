--- The graph of nodes that a script made: who reads whom, and the names and places of operators.
local step_names = require "tidemill.api.step_names"

local M = {}

--- The nodes that a node reads.
local function inputs_of(node)
   return node.inputs or { node.input }
end
M.inputs_of = inputs_of

M.label = step_names.label

--- The nodes that lead to an output, as a set; the others never run.
function M.find_needed(job)
   local needed = {}
   local function need(node)
      if needed[node] then return end
      needed[node] = true
      for _, input in ipairs(inputs_of(node)) do need(input) end
   end
   for _, node in ipairs(job.nodes) do
      if node.output then need(node) end
   end
   return needed
end

--- For each node, the needed nodes that read it, in order of definition.
---@return table node -> list of {node = the reader, input = which of its inputs, from 0}
function M.find_readers(job, needed)
   local readers = {}
   for _, node in ipairs(job.nodes) do readers[node] = {} end
   for _, node in ipairs(job.nodes) do
      for i, input in ipairs(needed[node] and inputs_of(node) or {}) do
         table.insert(readers[input], { node = node, input = i - 1 })
      end
   end
   return readers
end

--- The needed stages, each after those that it reads from.
function M.order_stages(job, needed)
   local order, seen = {}, {}
   local function visit(node)
      if seen[node] then return end
      seen[node] = true
      for _, input in ipairs(inputs_of(node)) do visit(input) end
      if node.stage then table.insert(order, node) end
   end
   for _, node in ipairs(job.nodes) do
      if needed[node] then visit(node) end
   end
   return order
end

--- The sources whose records reach a node, by their numbers, ascending.
---@param source_of table source node -> its number
---@param but string? the field in which a node names an input to leave out
function M.sources_of(source_of, node, but)
   local seen, list = {}, {}
   local function visit(n)
      if seen[n] then return end
      seen[n] = true
      if source_of[n] then list[#list + 1] = source_of[n] end
      for side, input in ipairs(inputs_of(n)) do
         if side ~= n[but] then visit(input) end
      end
   end
   visit(node)
   table.sort(list)
   return list
end

local PLACE_MAX = 1000 -- bytes, the last ones of a longer place

--- A node's place in the graph: its kind after the kinds that lead to it. The store knows an
--- operator without a name by its place, so the script's names and lines are not part of it.
function M.place_of(node)
   if node.place then return node.place end
   if node.keeps_place then return M.place_of(node.input) end -- an option has added it
   local inputs = {}
   for i, input in ipairs(inputs_of(node)) do
      inputs[i] = M.place_of(input) .. (input.place_after or "")
   end
   local before = #inputs > 1 and "(" .. table.concat(inputs, "+") .. ")" or inputs[1] or ""
   node.place = (before .. ">" .. (node.replaces or node.kind)):sub(-PLACE_MAX)
   return node.place
end

--- A node and all that lead to it, each after its inputs.
---@param node table
---@return table[]
function M.up_to(node)
   local list, seen = {}, {}
   local function visit(one)
      if seen[one] then return end
      seen[one] = true
      for _, input in ipairs(M.inputs_of(one)) do visit(input) end
      list[#list + 1] = one
   end
   visit(node)
   return list
end

return M
