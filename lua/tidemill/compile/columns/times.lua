--- Finds the columns of an output that get what a source has read as a time. A record has such a
--- time as milliseconds, so only the lineage of a field tells what it is.
local editions = require "tidemill.api.editions"
local formats = require "tidemill.api.formats"
local graph = require "tidemill.compile.graph"
local marks = require "tidemill.values.marks"
local shapes = require "tidemill.compile.columns.shapes"
local terms = require "tidemill.compile.terms"

local M = {}

---@param term table
---@param times table<table, string> the names of the sources' times, by their terms
---@return boolean
local function may_be_time(term, times)
   if term.op == "result" then
      return shapes.CHOOSES[term.name] and may_be_time(term[1], times) or false
   end
   if term.op == "choice" then return may_be_time(term[2], times) or may_be_time(term[3], times) end
   for _, one in ipairs(term.op == "either" and term or {}) do
      if may_be_time(one, times) then return true end
   end
   return times[term] ~= nil
end

---@param rows table[] of lineage.lua
---@param times table<table, string>
---@return string[] names of the fields that may be times, sorted
local function columns_of(rows, times)
   local names, found = {}, {}
   for _, name in pairs(times) do names[name] = true end
   for _, row in ipairs(rows) do terms.split(row.value, names) end
   for name in pairs(names) do
      local has_time = false
      for _, row in ipairs(type(name) == "string" and rows or {}) do
         has_time = has_time or may_be_time(terms.field(row.value, name), times)
      end
      found[#found + 1] = has_time and name or nil
   end
   table.sort(found)
   return found
end

--- Warn of the times that the first edition writes as numbers.
---@param node table an output
---@param rows table[]
---@param times table<table, string>
local function warn(node, rows, times)
   local columns = node.columns
   if not columns.way_to_number or columns.value then return end
   for _, name in ipairs(columns_of(rows, times)) do
      if columns.type_of(name) == nil then
         table.insert(node.job.notes, ('%s: %q was read as a time, and is written as a number of '
            .. 'milliseconds. For a time, write units = { %s = "ms" }; for a number, make it an '
            .. '"integer" in %s'):format(graph.label(node), name,
            name:find("^[%a_][%w_]*$") and name or ("[%q]"):format(name), columns.way_to_number))
      end
   end
end

--- Whether a term is a time wherever it is not null.
---@param term table
---@param times table<table, string>
---@return boolean
local function is_time(term, times)
   local has_time = false
   for _, case in ipairs(shapes.cases(term)) do
      local is_null = case == terms.NIL or rawequal(case.value, marks.null)
      if not (times[case] or is_null) then return false end
      has_time = has_time or not is_null
   end
   return has_time
end

--- Note what the key of a pair gives its columns.
---@param gets table<string, table> terms by column
---@param key table
---@param names string[]
local function add_key(gets, key, names)
   local lists = {}
   for _, case in ipairs(shapes.cases(key)) do
      local parts, form = shapes.parts_of(case, names)
      for i, part in ipairs(form and #names == 1 and { case } or parts) do
         lists[i] = lists[i] or {}
         table.insert(lists[i], part)
      end
   end
   for i, name in ipairs(names) do
      if lists[i] then gets[name] = terms.either(lists[i]) end
   end
end

--- What the columns get that could have times.
---@param node table
---@param rows table[]
---@param times table<table, string>
---@return table<string, table> terms by column
local function fill_columns(node, rows, times)
   local keys, values, names, gets = {}, {}, { left = true, right = true }, {}
   for i, row in ipairs(rows) do keys[i], values[i] = row.key, row.value end
   local value, whole = terms.either(values), node.columns.value
   for _, name in pairs(times) do names[name] = true end
   for _, case in ipairs(shapes.cases(value)) do terms.split(case, names) end
   for name in pairs(whole and {} or names) do
      gets[name] = type(name) == "string" and terms.field(value, name) or nil
   end
   if is_time(value, times) then gets[whole or "value"] = value end
   if node.input.keyed then add_key(gets, terms.either(keys), shapes.key_columns(node.columns)) end
   return gets
end

--- The names of the sources' times, by their terms.
---@param plan table
---@param traced table
---@return table<table, string> all, table<table, string> typed those of the option `types`
local function times_of(plan, traced)
   local all, typed = {}, {}
   for _, source in ipairs(plan.sources) do
      local given = source.node.options
      for _, name in ipairs(formats.time_fields(given)) do
         local term = terms.field(traced:trace(source.node).rows[1].value, name)
         all[term], typed[term] = name, (given.types or {})[name] and name
      end
   end
   return all, typed
end

---@param plan table
---@param node table an output with columns
---@param traced table the plan's lineage
function M.check(plan, node, traced)
   local times, typed = times_of(plan, traced)
   if not next(times) then return end
   local rows, names = traced:trace(node.input).rows, {}
   for name, term in pairs(fill_columns(node, rows, times)) do
      local is_open = not shapes.IS_BOUND[name] and node.columns.type_of(name) == nil
      if is_open and is_time(term, times) then names[#names + 1] = name end
   end
   table.sort(names)
   local text = ('%s: in v2, "%s" is written as a time, unless its SQL or Parquet column exists '
      .. 'and is for numbers. For a number, give it the type "integer", or add 0 to it')
      :format(node.kind, table.concat(names, '", "'))
   if names[1] and editions.follows("time_columns", node, text) then
      node.columns.set_times(names)
   elseif not editions.is_strict(node.job.edition) then
      warn(node, rows, typed)
   end
end

return M
