--- The graph of nodes that a script made: who reads whom, and the names and places of operators.
local collections = require "tidemill.values.collections"
local inputs_of = require("tidemill.api.inputs").of
local step_names = require "tidemill.api.step_names"

local M = {}

M.inputs_of = inputs_of

M.label = step_names.label

--- A reader of late records also needs the stage for which they are late. If that only prepares the
--- input of another stage, its `owner`, it cannot run without that one.
local function needs_of(node)
   return node.late_for and { node.late_for.owner or node.late_for } or inputs_of(node)
end

--- The nodes that lead to an output, as a set; the others never run.
function M.find_needed(job)
   return (select(2, collections.reached(collections.having(job.nodes, "output"), needs_of)))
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
   local nodes = {}
   for _, node in ipairs(job.nodes) do nodes[#nodes + 1] = needed[node] and node or nil end
   return collections.having(collections.reached(nodes, inputs_of), "stage")
end

--- The sources whose records reach a node, by their numbers, ascending.
---@param source_of table source node -> its number
---@param but string? the field in which a node names one of its two inputs to leave out
function M.sources_of(source_of, node, but)
   local function next_of(n) return n[but] and { n.inputs[3 - n[but]] } or inputs_of(n) end
   local list = {}
   for _, one in ipairs((collections.reached({ node }, next_of))) do
      list[#list + 1] = source_of[one]
   end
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

return M
