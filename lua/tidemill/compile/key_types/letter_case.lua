--- Warns where a table ignores the case of a column, as for citext, and a step does not: in a
--- function that compares the column, and in a key or a distinct value that nothing converts.
local collections = require "tidemill.values.collections"
local doubts = require "tidemill.api.doubts"
local inputs = require "tidemill.api.inputs"
local library = require "tidemill.analysis.library"
local origins = require "tidemill.compile.key_types.origins"
local step_names = require "tidemill.api.step_names"
local summary = require "tidemill.analysis.summary"
local terms = require "tidemill.compile.terms"

local M = {}

local NAME = "^[%a_][%w_]*$"
local KEY_ADVICE = ", whose case the table ignores, but this step does not. Put mill.lower "
   .. "around it, or tostring if the case should matter"

--- Each gets the column, and how a function reads it.
M.COMPUTED = "its key is computed from the column %s" .. KEY_ADVICE
M.COUNTED = "it counts the distinct values of the column %s" .. KEY_ADVICE
M.UNTYPED = "it ignores the case of keys from another job, since they meet the column %s. A "
   .. "database would not, if they are of the type text. Put mill.lower around them, or tostring "
   .. "around the column if the case should matter"
local COMPARED = "it compares the column %s byte for byte, but the table ignores its case. Write "
   .. "mill.lower(%s), with the other side in lower case too; or tostring if the case should matter"

--- A warning, if the column turns out to have such a type.
---@class tidemill.CaseDoubt
---@field node table
---@field column tidemill.KeyColumn
---@field text string

---@param list tidemill.CaseDoubt[]
---@param node table
---@param columns tidemill.KeyColumn[]
---@param text string
function M.add(list, node, columns, text)
   for _, column in ipairs(columns) do
      table.insert(list, { node = node, column = column, text = text })
   end
end

--- The terms that a term itself compares, with each other or with the keys of a table.
---@param finder table of origins.lua
---@param term table
---@return table[]
local function compared_by(finder, term)
   if term.op == "index" or term.op == "set" then return { term[2] } end
   if term.op == "call" and library.is_of_script(term[1].value) then
      return finder:terms_of(term, finder.summary_of(term[1].value):compared())
   end
   if term.op ~= "==" then return {} end
   for _, side in ipairs(term) do
      if side.op == "constant" and not summary.has_case(side.value) then return {} end
   end
   return term
end

--- Add terms and all their operands to a set, and those that are new in it to a list.
---@param given table<any, table> a list, or a row
---@param seen table<table, true>
---@param new table[]
local function add_terms(given, seen, new)
   local function add(term)
      if seen[term] then return end
      seen[term], new[#new + 1] = true, term
      for _, operand in ipairs(term) do add(operand) end
   end
   for _, term in pairs(given) do add(term) end
end

--- The terms of a node that do not come with its input.
---@param traced table the lineage
---@param node table
---@return table[]
local function own_terms(traced, node)
   local t, seen, own = traced:trace(node), {}, {}
   for _, input in ipairs(inputs.of(node)) do
      for _, row in ipairs(traced:trace(input).rows) do add_terms(row, seen, {}) end
   end
   add_terms(t.rules, seen, own)
   for _, item in ipairs(t.items) do add_terms({ item.term }, seen, own) end
   for _, row in ipairs(t.rows) do add_terms(row, seen, own) end
   return own
end

--- The terms that a function of batches compares. Each field there is taken for one of a row.
---@param finder table
---@param f function
---@param row table
---@return table[]
local function compared_in_batches(finder, f, row)
   local found, seen = {}, {}
   for _, part in ipairs(finder.summary_of(f):compared()) do
      local name = part.argument == 1 and part.path[#part.path]
      if type(name) == "string" and not seen[name] then
         found[#found + 1], seen[name] = terms.field(row.value, name), true
      end
   end
   return found
end

--- The terms that the functions of an output compare.
---@param finder table
---@param node table
---@return table[]
local function compared_in_output(finder, node)
   local found, t = {}, finder.traced:trace(node.input)
   for _, f in ipairs(node.given_functions or {}) do
      for _, row in ipairs(library.is_of_script(f) and t.rows or {}) do
         local call = terms.make("call", nil, node.input.keyed
            and { terms.constant(f), row.key, row.value } or { terms.constant(f), row.value })
         local own = node.gets_batches and compared_in_batches(finder, f, row)
            or compared_by(finder, call)
         for _, term in ipairs(own) do found[#found + 1] = term end
      end
   end
   return found
end

--- Add the comparisons of columns in all functions of a plan.
---@param list tidemill.CaseDoubt[]
---@param finder table
---@param plan table
function M.add_comparisons(list, finder, plan)
   local ends = {}
   for _, output in ipairs(plan.outputs) do
      for _, node in ipairs(inputs.of(output.node)) do ends[#ends + 1] = node end
      local columns = {}
      for _, term in ipairs(compared_in_output(finder, output.node)) do
         finder:add_operands(columns, term, {})
      end
      M.add(list, output.node, columns, COMPARED)
   end
   for _, node in ipairs((collections.reached(ends, inputs.of))) do
      local columns = {}
      for _, term in ipairs(own_terms(finder.traced, node)) do
         for _, one in ipairs(compared_by(finder, term)) do
            finder:add_operands(columns, one, {})
         end
      end
      M.add(list, node, columns, COMPARED)
   end
end

--- Later steps with the same key would say the same, so only comparisons are warned of by step.
---@param one tidemill.CaseDoubt
---@param column tidemill.KeyColumn
---@param facts_of fun(node: table): table
local function warn(one, column, facts_of)
   local fact = origins.fact_of(column, facts_of)
   local ignores_case, is_list = column.node.column_types.ignores_case(fact)
   if not ignores_case then return end
   local label, name = ("%s: %s"):format(one.node.line, step_names.of(one.node)), column.name:sub(2)
   local read = column.name == "#" and (column.part and ("key[%d]"):format(column.part) or "key")
      or (name:find(NAME) and "row.%s" or "row[%q]"):format(name)
   local text = one.text:format(origins.show(column), read .. (is_list and "[i]" or ""))
   doubts.say((one.text == COMPARED and label or column.node.line) .. text, label .. ": " .. text)
end

---@param list tidemill.CaseDoubt[]
---@param facts_of fun(node: table): table
function M.warn(list, facts_of)
   for _, one in ipairs(list) do
      for _, column in ipairs(origins.expand(one.column, facts_of)) do
         warn(one, column, facts_of)
      end
   end
end

return M
