--- Compares the rows of each output that has columns with those columns, as far as the lineage
--- (lineage.lua) shows the rows.
local editions = require "tidemill.api.editions"
local formats = require "tidemill.api.formats"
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
---@field keeps_missing boolean? a stored row keeps the columns that a new one lacks
---@field way_to_number string? the option that gives a new column its type
---@field type_of fun(name: string): string|false|nil false: it is not written; nil: it is open
---@field set_times fun(names: string[]) these open columns get times
---@field check_keys fun(names: string[], fieldless: string[])? in the first key columns, a key must
--- not replace a field; for the others, the value has no field

--- Whether a function of whole batches comes before a node. The lineage cannot see its rows.
---@param node table
---@return boolean
local function is_opaque(node)
   for _, one in ipairs(graph.up_to(node.input)) do
      if one.gets_batches then return true end
   end
   return false
end

--- Tell lint of an output that takes a null and a missing field differently.
---@param node table
local function note_empty_fields(node)
   for _, one in ipairs(graph.up_to(node)) do
      local given = one.source and one.options
      if given and formats.has_empty_fields(given) and given.null == nil then
         editions.follows("empty_updates", node)
      end
   end
end

--- Refuse keys that do not fit, and tell the outputs which columns get times.
---@param plan table
function M.check(plan)
   local traced
   for _, output in ipairs(plan.outputs) do
      local node = output.node
      if node.columns then
         traced = traced or require("tidemill.compile.lineage").new(plan)
         if node.columns.key then
            keys.check(node, is_opaque(node) and {} or traced:trace(node.input).rows, traced)
         end
         if node.columns.keeps_missing then note_empty_fields(node) end
         times.check(plan, node, traced)
      end
   end
end

return M
