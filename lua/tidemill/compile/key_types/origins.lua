--- Follows the term of a key (terms.lua) back to the columns of tables, and to decimals.
local collections = require "tidemill.values.collections"
local columns = require "tidemill.compile.columns"
local decimals = require "tidemill.values.decimals"
local library = require "tidemill.analysis.library"
local summary = require "tidemill.analysis.summary"
local terms = require "tidemill.compile.terms"

local M = {}

---@class tidemill.KeyColumn
---@field node table of the table's stage
---@field name string of its fact; among operands, "*" for a column whose name is computed
---@field part integer? of the table's key

--- All that a key, or a part of it, can come from.
---@class tidemill.KeyOrigin
---@field columns tidemill.KeyColumn[]
---@field parts tidemill.KeyOrigin[] if it is a list
---@field is_decimal boolean?
---@field is_open boolean? something else, which is no constant
---@field operands tidemill.KeyColumn[] of that, if the case of their letters may show in it
---@field watcher function? the `key_watcher` of a node whose rows have it as it is

local COMPUTES = { ["+"] = true, ["-"] = true, ["*"] = true, ["/"] = true, ["%"] = true }
local MAKES_DECIMAL = { [decimals.make] = true, [decimals.round] = true }
local DISTINCT = { distinct = true, approx_distinct = true }

local Finder = {}
Finder.__index = Finder

---@param term table
---@return tidemill.KeyColumn?
function Finder:column_of(term)
   local of = term[1]
   if self.keys[term] then return { node = self.keys[term], name = "#" } end
   if term.op == "field" and self.rows[of] then
      return { node = self.rows[of], name = "." .. term.name }
   end
   if term.op == "index" and self.keys[of] and type(term[2].value) == "number" then
      return { node = self.keys[of], name = "#", part = term[2].value }
   end
end

---@param term table
---@return boolean
function Finder:is_decimal(term)
   if term.op == "call" then return MAKES_DECIMAL[term[1].value or false] or false end
   if COMPUTES[term.op] then return self:is_decimal(term[1]) or self:is_decimal(term[2]) end
   local path = {}
   while term.op == "field" do
      table.insert(path, 1, term.name)
      term = term[1]
   end
   return (self.types[term] or {})[table.concat(path, ".")] == "decimal"
end

--- Whether the case of a term's operands cannot show in it, or is meant to.
---@param term table
---@return boolean?
local function hides_case(term)
   if term.op == "call" then return summary.hides_case(term[1].name) end
   return term.op == "result" or term.op == "unary"
end

--- The terms for parts of the arguments of a call.
---@param call table
---@param parts tidemill.ArgumentPart[]
---@return table[] terms
function Finder.terms_of(_, call, parts)
   local found = {}
   for i, part in ipairs(parts) do
      found[i] = call[part.argument + 1] or terms.NIL
      for _, name in ipairs(part.path) do
         found[i] = name and terms.field(found[i], name)
            or terms.make("index", nil, { found[i], terms.symbol("i") })
      end
   end
   return found
end

--- The terms that a term is made of. For a result of a function that symbolic.lua does not follow,
--- or for a field of one, these are parts of its arguments.
---@param term table
---@return table[]
function Finder:operands_of(term)
   local call, n, path = term, 1, {}
   while call.op == "field" do
      table.insert(path, 1, call.name)
      call = call[1]
   end
   if call.op == "index" and call.name == "result" then call, n = call[1], call[2].value end
   if call.op ~= "call" or not library.is_of_script(call[1].value) then return term end
   return self:terms_of(call, self.summary_of(call[1].value):returned(n, path))
end

--- Add the columns from which a term is computed, unless the script has seen to their case.
---@param found tidemill.KeyColumn[]
---@param term table
---@param seen table<table, true>
function Finder:add_operands(found, term, seen)
   for _, case in ipairs(columns.cases(term)) do
      local row = case.op == "index" and self.rows[case[1]]
      local column = row and { node = row, name = "*" } or self:column_of(case)
      if column then
         table.insert(found, column)
      elseif not (seen[case] or hides_case(case)) then
         seen[case] = true
         for _, operand in ipairs(self:operands_of(case)) do
            self:add_operands(found, operand, seen)
         end
      end
   end
end

--- The `key_watcher` of the node whose row has a term as its key or its value, or in them.
---@param term table
---@return function?
function Finder:watcher_of(term)
   if self.watchers[term] then return self.watchers[term] end
   return (term.op == "field" or term.op == "index") and self:watcher_of(term[1]) or nil
end

--- Add what a term can be to an origin.
---@param origin tidemill.KeyOrigin? by default a new one
---@param term table
---@return tidemill.KeyOrigin
function Finder:add(origin, term)
   origin = origin or { columns = {}, parts = {}, operands = {} }
   for _, case in ipairs(columns.cases(term)) do
      local parts, form = columns.parts_of(case, {})
      local column = self:column_of(case)
      if column then
         table.insert(origin.columns, column)
      elseif form == "list" then
         for i, part in ipairs(parts) do origin.parts[i] = self:add(origin.parts[i], part) end
      elseif self:is_decimal(case) then
         origin.is_decimal = true
      elseif case.op ~= "constant" then
         origin.is_open, origin.watcher = true, origin.watcher or self:watcher_of(case)
         self:add_operands(origin.operands, case, {})
      end
   end
   return origin
end

--- Whether a term may be a decimal from outside the records: a constant, the answer of a lookup,
--- an entry of a side table, or the result of a function that is not followed.
---@param term table
---@return boolean
local function is_given(term)
   return decimals.is_one(term.value) or term.name == "lookup"
      or term.op == "index" and term[1].op == "constant" or library.is_of_script(term.value)
end

--- Whether a decimal may take part in a term.
---@param term table
---@return boolean
function Finder:mentions_decimal(term)
   if self.mentions[term] == nil then
      local is_so = self.keys[term] or self.rows[term] or self.may_mark[term]
         or self:is_decimal(term) or is_given(term)
      for _, operand in ipairs(term) do is_so = is_so or self:mentions_decimal(operand) end
      self.mentions[term] = is_so and true or false
   end
   return self.mentions[term]
end

--- Whether an item of a node's lineage is a value of which the distinct ones are counted.
---@param node table
---@param item table
---@return boolean?
function M.is_distinct(node, item)
   return DISTINCT[item.kind or item.role == "value" and (node.elements or node.built_in)]
end

--- Whether a stage may count the distinct decimals of events, which cannot be counted again.
---@param node table
---@return true?
function Finder:may_have_decimal_sets(node)
   for _, item in ipairs(node.reads_changes and {} or self.traced:trace(node).items) do
      if M.is_distinct(node, item) and self:mentions_decimal(item.term) then return true end
   end
   return nil
end

--- Whether a stage may get a decimal as a key, or as a distinct value. Changing rows are also
--- sorted by the keys of their values.
---@param node table
---@return boolean
function Finder:may_have_decimals(node)
   for _, input in ipairs(node.inputs or { node.input }) do
      for _, row in ipairs(self.traced:trace(input).rows) do
         if self:mentions_decimal(row.key) then return true end
      end
   end
   for _, item in ipairs(self.traced:trace(node).items) do
      local is_key = item.role == "key" or M.is_distinct(node, item) or node.reads_changes
      if is_key and self:mentions_decimal(item.term) then return true end
   end
   return false
end

--- Note the terms of a node that has a `key_watcher`.
---@param node table
function Finder:add_watched(node)
   local row = self.traced:trace(node).rows[1]
   self.watchers[row.value] = node.key_watcher
   if node.keyed then self.watchers[row.key] = node.key_watcher end
end

---@param plan table
---@param traced table a lineage that has traced nothing yet
---@return table finder
function M.new(plan, traced)
   local finder = setmetatable({ traced = traced, keys = {}, rows = {}, types = {}, may_mark = {},
      mentions = {}, watchers = {}, summary_of = summary.new_cache() }, Finder)
   for _, source in ipairs(plan.sources) do
      local record = traced:trace(source.node).rows[1].value
      finder.types[record] = source.node.options.types
      finder.may_mark[record] = finder.may_mark[record]
         or (source.node.settings or {}).marks_decimals
   end
   for _, stage in ipairs(plan.stages) do
      local node = stage.node
      if node.column_types then
         local key, row = terms.symbol("key of " .. node.id), terms.symbol("row of " .. node.id)
         finder.keys[key], finder.rows[row] = node, node
         traced:assume(node, { key = key, value = row })
      end
   end
   return finder
end

--- The columns in origins and in their parts.
---@param list table<integer, tidemill.KeyOrigin>
---@param field "columns"|"operands"|nil by default the columns
---@param found tidemill.KeyColumn[]?
---@return tidemill.KeyColumn[]
function M.columns_of(list, field, found)
   field, found = field or "columns", found or {}
   for i = 1, table.maxn(list) do
      for _, column in ipairs(list[i] and list[i][field] or {}) do table.insert(found, column) end
      M.columns_of(list[i] and list[i].parts or {}, field, found)
   end
   return found
end

--- The type of a column.
---@param column tidemill.KeyColumn
---@param facts_of fun(node: table): table
---@return string|string[]|nil
function M.fact_of(column, facts_of)
   local fact = facts_of(column.node)[column.name]
   if not column.part then return fact end
   return type(fact) == "table" and fact[column.part] or nil
end

--- The single columns with a known type that one stands for: it may be "*", or a key of several.
---@param column tidemill.KeyColumn
---@param facts_of fun(node: table): table
---@return tidemill.KeyColumn[]
function M.expand(column, facts_of)
   local node, fact, found = column.node, M.fact_of(column, facts_of), {}
   if type(fact) == "string" then return { column } end
   for part in ipairs(fact or {}) do found[part] = { node = node, name = "#", part = part } end
   for _, name in ipairs(collections.sorted_keys(column.name == "*" and facts_of(node) or {})) do
      if name ~= "#" then found[#found + 1] = { node = node, name = name } end
   end
   return found
end

---@param column tidemill.KeyColumn
---@return string what follows "the column" in a message
function M.show(column)
   if column.name ~= "#" then return ("%q"):format(column.name:sub(2)) end
   return column.part and "that is in the table's key" or "that is the table's key"
end

---@param origin tidemill.KeyOrigin?
---@return function? the watcher of the origin, or of one of its parts
function M.watcher_in(origin)
   if not origin then return nil end
   local found = origin.watcher
   for _, part in ipairs(origin.parts) do found = found or M.watcher_in(part) end
   return found
end

---@param origin tidemill.KeyOrigin
---@return boolean
function M.has_decimal(origin)
   for _, part in ipairs(origin.parts) do
      if M.has_decimal(part) then return true end
   end
   return origin.is_decimal or false
end

return M
