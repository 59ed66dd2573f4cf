--- Finds the columns of queries that a state keeps, if their server gives some types another form
--- in each edition. Such a lookup or side table has the setting `keeps_values`, true or false. The
--- rows of a stage with `column_types` are those of a query too, and its key is the column "#".
---
--- Only the server knows the types, so engine/job/start/queried_forms.h asks it in a move.
local collections = require "tidemill.values.collections"
local columns = require "tidemill.compile.columns"
local graph = require "tidemill.compile.graph"
local key_types = require "tidemill.compile.key_types"
local library = require "tidemill.analysis.library"
local lineage = require "tidemill.compile.lineage"
local moments = require "tidemill.api.moments"
local tables = require "tidemill.api.tables"
local terms = require "tidemill.compile.terms"

local M = {}

local IS_KEPT = collections.set_of "key value aggregate fold result" -- roles in a lineage

local Finder = {}
Finder.__index = Finder

---@param settings table?
---@return boolean
local function has_forms(settings) return (settings or {}).keeps_values ~= nil end

---@param t table? a side table of the plan
---@return string? query
local function query_of_table(t)
   return t and has_forms(t.settings) and ("side %d"):format(t.number - 1) or nil
end

--- The query whose rows a term is, or one of them.
---@param term table
---@return string? query
---@return boolean? is_table the term is a side table, whose fields are rows
function Finder:query_of(term)
   local known = self.answers[term] or self.counts_tables and self.table_rows[term]
   if known then return known end
   if term.op == "constant" then
      return query_of_table(tables.planned_of(library.side_table_in(term.value))), true
   end
   if term.op ~= "index" and term.op ~= "field" then return nil end
   local query, is_table = self:query_of(term[1])
   return (is_table or term.op == "index") and query or nil
end

--- Add all columns of the side tables that a function reads.
---@param found table<string, true>
---@param f function
local function add_tables(found, f)
   for _, t in ipairs(moments.of({ f }).tables) do
      if query_of_table(t) then found[query_of_table(t) .. " \n"] = true end
   end
end

--- The line of the setting for a term that is a column, a row or a key.
---@param term table
---@return string?
function Finder:line_of(term)
   if self.counts_tables and self.table_keys[term] then return self.table_keys[term] .. " #\n" end
   local whole, of_field = self:query_of(term), term.op == "field" and self:query_of(term[1])
   if whole then return whole .. " \n" end
   return of_field and ("%s %s\n"):format(of_field, term.name:match("^%C+$") or "") or nil
end

--- Add the columns from which a term is made.
---@param found table<string, true> lines of the setting
---@param term table
---@param seen table<table, true>
function Finder:add(found, term, seen)
   for _, case in ipairs(seen[term] and {} or columns.cases(term)) do
      local line = self:line_of(case)
      if line then
         found[line] = true
      elseif type(case.value) == "function" then
         add_tables(found, case.value)
      elseif not seen[case] then
         seen[case] = true
         for _, operand in ipairs(case) do self:add(found, operand, seen) end
      end
   end
   seen[term] = true
end

--- Add the lines for columns that make the same part of a key.
---@param found table<string, true>
---@param meeting table<string, true> the columns, as in a line; "" for a key of events
local function add_meeting(found, meeting)
   for name in pairs(meeting) do
      if name ~= "" then found[("key %s\n"):format(name)] = true end
      for other in pairs(name ~= "" and meeting or {}) do
         if other ~= name then found[("met %s\t%s\n"):format(name, other)] = true end
      end
   end
end

--- Add the columns that make a key, or one part of it, if the key is converted (key_types.lua).
---@param found table<string, true>
---@param list table<integer, tidemill.KeyOrigin> of the inputs
---@param of_whole table<string, true> what makes the whole key, as for add_meeting
function Finder:add_converted(found, list, of_whole)
   local meeting, parts = {}, {}
   for name in pairs(of_whole) do meeting[name] = true end
   for input, origin in pairs(list) do
      if origin.is_open then meeting[""] = true end
      for _, column in ipairs(origin.columns) do
         local name = column.name == "#" and "#" .. (column.part or "")
            or column.name:match("^%.(%C+)$") or ""
         meeting[("%d %s"):format(self.plan.stage_of[column.node] - 1, name)] = true
      end
      for i, part in ipairs(origin.parts) do
         parts[i] = parts[i] or {}
         parts[i][input] = part
      end
   end
   add_meeting(found, meeting)
   for _, part in ipairs(parts) do self:add_converted(found, part, meeting) end
end

--- The origins of the keys of events that a stage gets converted.
---@param node table
---@return table<integer, tidemill.KeyOrigin>
function Finder:converted_inputs(node)
   return self.counts_tables and key_types.converts(node) and node.key_types.inputs or {}
end

--- The tables that give their versions to a stage, but not those of an earlier join_latest.
---@param node table
---@return table[]
local function find_versions(node)
   local upstream = collections.reached({ node }, function(each)
      local inputs = graph.inputs_of(each)
      return not each.joins_latest and inputs or each == node and { inputs[2] } or {}
   end)
   return collections.having(collections.having(upstream, "gives_versions"), "column_types")
end

--- The setting `queried` of a stage. One that the planner has derived keeps its rows by their keys.
--- A followed table is read again, which corrects the stages that go by its current rows.
---@param node table
---@return string?
function Finder:describe(node)
   local found, seen, t = {}, {}, self.traced:trace(node)
   self.counts_tables = not (node.reads_changes or node.judges_rows)
   for _, item in ipairs(t.items) do
      if IS_KEPT[item.role] then self:add(found, item.term, seen) end
   end
   for _, row in ipairs(node.derived_name and t.rows or {}) do
      self:add(found, row.key ~= terms.NIL and row.key or row.value, seen)
   end
   self:add_converted(found, self:converted_inputs(node), {})
   if not next(found) then return nil end
   for _, own in ipairs(find_versions(node)) do
      found[("input %d \n"):format(self.plan.stage_of[own] - 1)] = true
   end
   return table.concat(collections.sorted_keys(found))
end

--- Give each table's key and row a term that nothing else has, in a lineage of the finder's own.
---@param finder table
local function name_tables(finder)
   local plan = finder.plan
   for i, stage in ipairs(plan.stages) do
      if stage.node.column_types then
         if not next(finder.table_rows) then finder.traced = lineage.new(plan) end
         local query = ("stage %d"):format(i - 1)
         local key, row = terms.symbol("key of " .. query), terms.symbol("row of " .. query)
         finder.table_keys[key], finder.table_rows[row] = query, query
         finder.traced:assume(stage.node, { key = key, value = row })
      end
   end
end

---@param plan table
---@param traced table its lineage
---@return table finder
local function new_finder(plan, traced)
   local finder = setmetatable(
      { plan = plan, traced = traced, answers = {}, table_keys = {}, table_rows = {} }, Finder)
   name_tables(finder)
   for i, stage in ipairs(plan.stages) do
      local node = stage.node
      for _, row in ipairs(has_forms(node.server) and finder.traced:trace(node).rows or {}) do
         finder.answers[terms.field(row.value, node.sets_field)] = ("stage %d"):format(i - 1)
      end
   end
   return finder
end

--- Give the nodes of stages `queried`, for the setting.
---@param plan table
---@param traced table its lineage
function M.mark(plan, traced)
   local finder = new_finder(plan, traced)
   local has_any = next(finder.answers) or next(finder.table_rows)
   for _, t in ipairs(plan.tables or {}) do has_any = has_any or has_forms(t.settings) end
   for _, stage in ipairs(has_any and plan.stages or {}) do
      stage.node.queried = finder:describe(stage.node)
   end
end

return M
