--- Chooses the fields that travel through a stage's shuffle already parsed
--- (engine/pipeline/data/json/parsed_fields.h). It is a guess: a field that it misses is read from
--- the record's text, and one too many costs only time.
local abi = require "tidemill.abi"
local collections = require "tidemill.values.collections"
local field_names = require "tidemill.api.field_names"
local fields = require "tidemill.compile.fields"
local stages = require "tidemill.api.stages"
local summary = require "tidemill.analysis.summary"

local M = {}

---@class tidemill.ParsedFields the list has their names
---@field hash integer of the names

--- A record is the first or the second argument of a function, and a key seldom has fields.
---@param names table<string, true>
---@param f any
---@param summary_of fun(f: any): tidemill.Summary
local function add_read(names, f, summary_of)
   if type(f) ~= "function" then return end
   local named = field_names.of(f)
   for _, name in ipairs(named) do names[name] = true end
   for n = 1, named[1] and 0 or 2 do
      for name in pairs(summary_of(f):members_read(n)) do
         if type(name) == "string" then names[name] = true end
      end
   end
end

---@param node table
---@return boolean
local function passes_records(node)
   if node.stage then return stages.of(node).parsed == "passes" end
   return fields.maker_of(node) ~= node
end

--- Add what a node reads of its records, and what the nodes read that it passes them to.
---@param names table<string, true>
---@param node table
---@param summary_of fun(f: any): tidemill.Summary
local function add_from(names, node, summary_of)
   if node.gets_batches then return end
   if node.sets_field then names[node.sets_field] = true end
   add_read(names, node.fn, summary_of)
   for _, part in ipairs(node.parts or {}) do add_read(names, part.fn, summary_of) end
   for _, f in ipairs(node.other_fns or {}) do add_read(names, f, summary_of) end
   for _, later in ipairs(passes_records(node) and node.job.nodes or {}) do
      if later.input == node then add_from(names, later, summary_of) end
   end
end

---@param node table a stage
---@param summary_of fun(f: any): tidemill.Summary
---@return tidemill.ParsedFields
function M.fields_of(node, summary_of)
   local names, first = {}, nil
   if node.job and stages.of(node).parsed and summary.may_optimize(node) then
      add_from(names, node, summary_of)
      first = node.sets_field
   end
   local list = { first }
   for _, name in ipairs(collections.sorted_keys(names)) do
      if name ~= first and #list < abi.PARSED_MAX then list[#list + 1] = name end
   end
   local text = table.concat(list, "\0")
   list.hash = abi.C.mill_hash(text, #text) % 2 ^ 31
   return list
end

return M
