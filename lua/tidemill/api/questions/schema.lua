--- Finds columns and types that fit all records of a stream, so that `export` writes one table.
local decimals = require "tidemill.values.decimals"
local integers = require "tidemill.values.integers"
local longs = require "tidemill.values.longs"
local null = require("tidemill.values.marks").null
local records = require "tidemill.values.records"
local spelling = require "tidemill.values.spelling"
local views = require "tidemill.values.views"

local M = {}

local COLUMNS_MAX = 1024 -- of a table that an output writes

---@param column table
---@param x ffi.cdata*
---@return string kind
local function kind_of_cdata(column, x)
   if integers.is_one(x) then return x > 0x7fffffffffffffffLL and "string" or "long" end
   if not decimals.is_one(x) then return longs.is_one(x) and "string" or "json" end
   column.places = math.max(column.places, #(tostring(x):match("%.(%d+)") or ""))
   return "decimal"
end

---@param column table
---@param x any
---@return string? kind nil for a null
local function kind_of(column, x)
   local kind = type(x)
   if kind == "number" then return x % 1 == 0 and math.abs(x) <= 2 ^ 53 and "integer" or kind end
   if kind == "nil" or rawequal(x, null) then return nil end
   if kind == "cdata" then return kind_of_cdata(column, x) end
   return kind == "table" and "json" or kind
end

---@param all table {size =, columns = by name}
---@param name string
---@param place integer the widest record that has a column decides its place
---@return table column
local function column_of(all, name, place)
   local column = all.columns[name]
   if not column then
      column = { name = name, place = place, places = 0, kinds = {} }
      if all.size <= COLUMNS_MAX then all.size, all.columns[name] = all.size + 1, column end
   end
   if place < column.place then column.place = place end
   return column
end

---@param all table
---@param record any
---@return table all
local function add(all, record)
   local names = records.fields(record)
   for place, name in ipairs(names) do
      local column = column_of(all, tostring(name), place - #names * COLUMNS_MAX)
      local kind = kind_of(column, record[name])
      if kind then column.kinds[kind] = true end
   end
   local texts = not views.is_view(record) and spelling.texts_of(record)
   for name in next, texts or null do -- nulls that a copy keeps unseen
      if record[name] == nil then column_of(all, name, 0) end
   end
   return all
end

---@param all table
---@param other table
---@return table all
local function merge(all, other)
   for name, found in pairs(other.columns) do
      local column = column_of(all, name, found.place)
      column.places = math.max(column.places, found.places)
      for kind in pairs(found.kinds) do column.kinds[kind] = true end
   end
   return all
end

--- Values of several kinds become strings, unless a type of numbers holds them all.
---@param column table
---@return string type of the option `columns`
local function type_of(column)
   local kinds = column.kinds
   if kinds.number or kinds.long or kinds.decimal then kinds.integer = nil end
   local kind = next(kinds)
   if not kind or next(kinds, kind) then return "string" end
   if kind == "decimal" then return ("decimal(38,%d)"):format(column.places) end
   return kind == "long" and "integer" or kind
end

---@param all table
---@return string[][] columns each a name and a type
local function finish(all)
   local list = {}
   for _, column in pairs(all.columns) do list[#list + 1] = column end
   table.sort(list, function(a, b)
      if a.place ~= b.place then return a.place < b.place end
      return a.name < b.name
   end)
   for i, column in ipairs(list) do list[i] = { column.name, type_of(column) } end
   return list
end

--- A stream of one row, the list of the columns; no row if there are no records.
---@param stream table of records
---@return table stream
function M.of_stream(stream)
   return stream:key_by(function() return "all" end)
      :combine_by_key(function(record) return add({ size = 0, columns = {} }, record) end, add,
         merge)
      :values():map(finish)
end

return M
