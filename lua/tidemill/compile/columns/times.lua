--- Finds the columns of an output that get what a source has read as a time. A record has such a
--- time as milliseconds, so only the lineage of a field tells what it is.
local clues = require "tidemill.compile.columns.clues"
local editions = require "tidemill.api.editions"
local formats = require "tidemill.api.formats"
local graph = require "tidemill.compile.graph"
local shapes = require "tidemill.compile.columns.shapes"
local terms = require "tidemill.compile.terms"

local M = {}

--- The options that decide what a column is.
---@param columns tidemill.Columns
---@param name string
---@return string
local function advice(columns, name)
   return ('For a time, write units = { %s = "ms" }; for a number, make it an "integer" in %s')
      :format(name:find("^[%a_][%w_]*$") and name or ("[%q]"):format(name), columns.way_to_number)
end

--- Warn of a time that the first edition writes as a number.
---@param node table an output
---@param name string
---@param term table
---@param times tidemill.Times
local function warn(node, name, term, times)
   for _, case in ipairs(shapes.cases(term)) do
      if times[case] then
         table.insert(node.job.notes, ("%s: %q was read as a time, and is written as a number of "
            .. "milliseconds. %s"):format(graph.label(node), name, advice(node.columns, name)))
         return
      end
   end
end

--- Refuse a column that has the name of a time, if the script does not show what it gets.
---@param node table
---@param name string
---@param term table
---@param times tidemill.Times
local function refuse_unclear(node, name, term, times)
   for _, own in pairs(times) do
      if own == name and clues.may_be_time(term, times, name) then
         editions.refuse("time_columns", ("%s: %q was read as a time, but the script does not show "
            .. "whether it still is one. %s; for anything else, give it its type there")
            :format(node.kind, name, advice(node.columns, name)), node)
      end
   end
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
---@return table<string, table> fields those that the value's fields give
local function fill_columns(node, rows, times)
   local keys, values, names, gets = {}, {}, { left = true, right = true }, {}
   for i, row in ipairs(rows) do keys[i], values[i] = row.key, row.value end
   local value, whole = terms.either(values), node.columns.value
   for _, name in pairs(times) do names[name] = true end
   for _, case in ipairs(shapes.cases(value)) do terms.split(case, names) end
   local fields = {}
   for name in pairs(whole and {} or names) do
      gets[name] = type(name) == "string" and terms.field(value, name) or nil
      fields[name] = gets[name]
   end
   if clues.is_time(value, times) then gets[whole or "value"] = value end
   if node.input.keyed then add_key(gets, terms.either(keys), shapes.key_columns(node.columns)) end
   return gets, fields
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

---@param columns tidemill.Columns
---@param gets table<string, table>
---@return string[] names of those without a type, sorted
local function open_columns(columns, gets)
   local names = {}
   for name in pairs(gets) do
      names[#names + 1] = not shapes.IS_BOUND[name] and columns.type_of(name) == nil and name or nil
   end
   table.sort(names)
   return names
end

---@param plan table
---@param node table an output with columns
---@param traced table the plan's lineage
function M.check(plan, node, traced)
   local times, typed = times_of(plan, traced)
   if not next(times) then return end
   local gets, fields = fill_columns(node, traced:trace(node.input).rows, times)
   local names, makes_columns = {}, node.columns.way_to_number ~= nil
   for _, name in ipairs(open_columns(node.columns, gets)) do
      if clues.is_time(gets[name], times) then
         names[#names + 1] = name
      elseif makes_columns then
         refuse_unclear(node, name, gets[name], times)
      end
      if makes_columns and fields[name] and not editions.silences("time_columns", node.job) then
         warn(node, name, fields[name], typed)
      end
   end
   local text = ('%s: in v2, "%s" is written as a time, unless its SQL or Parquet column already '
      .. 'has numbers. For a number, give it the type "integer", or add 0 to it')
      :format(node.kind, table.concat(names, '", "'))
   if names[1] and editions.follows("time_columns", node, text) then
      node.columns.set_times(names)
   end
end

return M
