--- Warns of the columns that an output gives to another job, if that job cannot see from a value
--- that the table compares it in its own way. Such an output has `passes_on`: the node of the rows.
local doubts = require "tidemill.api.doubts"
local origins = require "tidemill.compile.key_types.origins"
local records = require "tidemill.values.records"
local step_names = require "tidemill.api.step_names"
local views = require "tidemill.values.views"

local M = {}

local CASE = "whose case the table ignores, but the next job does not. Put mill.lower around it, "
   .. "or tostring if the case should matter"
local SPELLINGS = "whose equal values have several spellings, which are different keys in the next "
   .. "job. If it is no key there, put tostring around it, or leave it out. Else map it to one "
   .. "spelling, such as a number"
local ROUNDED = "whose large values cross rounded, so the next job may not find them among the "
   .. "keys of another column. If it is no key there, put tonumber around it"

---@class tidemill.PassedColumn
---@field output table node
---@field column tidemill.KeyColumn

--- Give each table whose columns an output passes on `passed_columns`, a tidemill.PassedColumn[].
---@param finder table of origins.lua
---@param output table node
function M.plan(finder, output)
   local columns, seen, given = {}, {}, output.passes_on
   for _, row in ipairs(given and finder.traced:trace(given).rows or {}) do
      if given.keyed then finder:add_operands(columns, row.key, seen) end
      finder:add_operands(columns, row.value, seen)
   end
   for term, of_table in pairs(finder.rows) do
      if seen[term] then table.insert(columns, { node = of_table, name = "*" }) end
   end
   for _, column in ipairs(columns) do
      column.node.passed_columns = column.node.passed_columns or {}
      table.insert(column.node.passed_columns, { output = output, column = column })
   end
end

---@param output table
---@param column tidemill.KeyColumn
---@param problem string
local function warn(output, column, problem)
   local text = ("it passes on the column %s, %s"):format(origins.show(column), problem)
   doubts.say(column.node.line .. text,
      ("%s: %s: %s"):format(output.line, step_names.of(output), text))
end

---@param column tidemill.KeyColumn
---@return fun(key: any, row: any): any
local function reader_of(column)
   local name, part = column.name:sub(2), column.part
   if column.name ~= "#" then return function(_, row) return row and row[name] end end
   if part then return function(key) return key and key[part] end end
   return function(key) return key end
end

---@param value any a number, or a list of such values
---@param limit number
---@return boolean
local function is_beyond(value, limit)
   if type(value) == "number" then return math.abs(value) > limit end
   if views.is_view(value) then value = records.copy(value) end
   for i = 1, type(value) == "table" and #value or 0 do
      if is_beyond(value[i], limit) then return true end
   end
   return false
end

--- Makes the function that warns once of a value beyond a limit, and then calls another.
---@param output table
---@param column tidemill.KeyColumn
---@param limit number
---@param next_watch function?
---@return fun(key: any, row: any)
local function watching(output, column, limit, next_watch)
   local read = reader_of(column)
   return function(key, row)
      if limit < math.huge and is_beyond(read(key, row), limit) then
         limit = math.huge
         warn(output, column, ROUNDED)
      end
      if next_watch then next_watch(key, row) end
   end
end

--- Warn of the types of a table's columns.
---@param node table with `passed_columns`
---@param facts_of fun(node: table): table
---@return function? watch for each key and row of the table, if only a value can raise a doubt
function M.check(node, facts_of)
   local rules, watch = node.column_types, nil
   for _, one in ipairs(node.passed_columns) do
      for _, column in ipairs(origins.expand(one.column, facts_of)) do
         local fact = origins.fact_of(column, facts_of)
         local problem = rules.ignores_case(fact) and CASE
            or rules.has_spellings(fact) and SPELLINGS
         if problem then warn(one.output, column, problem) end
         local limit = rules.rounded_beyond(fact)
         watch = limit and watching(one.output, column, limit, watch) or watch
      end
   end
   return watch
end

return M
