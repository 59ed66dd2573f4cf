--- Compares the rows of each output that has columns with those columns, as far as the lineage
--- (lineage.lua) shows the rows.
local graph = require "tidemill.compile.graph"
local keys = require "tidemill.compile.columns.keys"
local times = require "tidemill.compile.columns.times"

local M = {}

--- What an output tells of its columns.
---@class tidemill.Columns
---@field key string[]? the option
---@field value string? the column for whole values
---@field replaces_rows boolean? the key is unique, and fields may complete it
---@field keeps_last boolean? a window is meant to replace the one before it
---@field way_to_number string? the option that gives a new column its type
---@field type_of fun(name: string): string|false|nil false: it is not written; nil: it is open
---@field set_times fun(names: string[]) these open columns get times
---@field check_keys fun(names: string[])? in these key columns, a key must not replace a field

--- Whether a function of whole batches comes before a node. The lineage cannot see its rows.
---@param node table
---@param seen table<table, boolean>
---@return boolean
local function is_opaque(node, seen)
   if seen[node] then return false end
   seen[node] = true
   for _, input in ipairs(graph.inputs_of(node)) do
      if input.gets_batches or is_opaque(input, seen) then return true end
   end
   return false
end

--- Refuse keys that do not fit, and tell the outputs which columns get times.
---@param plan table
function M.check(plan)
   local traced
   for _, output in ipairs(plan.outputs) do
      local node = output.node
      if node.columns then
         traced = traced or require("tidemill.compile.lineage").new(plan)
         if node.columns.key and node.input.keyed then
            keys.check(node, is_opaque(node, {}) and {} or traced:trace(node.input).rows)
         end
         times.check(plan, node, traced)
      end
   end
end

return M
