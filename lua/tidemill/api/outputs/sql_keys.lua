--- The key of a SQL table, as the claim of a changing row: what the columns of `key` get of it.
--- This follows row_batch_add (engine/pipeline/output/sql/row_batch.c).
local joined = require "tidemill.values.joined"
local longs = require "tidemill.values.longs"
local records = require "tidemill.values.records"
local target_keys = require "tidemill.api.outputs.target_keys"
local values = require "tidemill.values.values"

local has_fields, is_nothing = target_keys.has_fields, target_keys.is_nothing
local type = type

local M = {}

local BOUNDS = { window_start = "start_ms", window_end = "end_ms" }

--- The name of the field that a record has for a column. Case does not matter.
---@param record any
---@param column string
---@return any? name
local function find_field(record, column)
   if not is_nothing(record[column]) then return column end
   for _, name in ipairs(records.fields(record)) do
      if tostring(name):lower() == column:lower() and not is_nothing(record[name]) then
         return name
      end
   end
end

---@param record any
---@param column string
---@return any
local function field_of(record, column)
   if joined.is_one(record) then record = joined.to_table(record) end
   local name = find_field(record, column)
   local v = name and record[name]
   if longs.is_one(v) then return tostring(v) end
   if type(v) == "number" and math.abs(v) >= 2 ^ 53 then -- the column gets all its digits
      return records.json.encode(records.pick(record, name)):match(".*:(.*)}$")
   end
   return v
end

--- What a pair's key gives a column.
---@param k any
---@param column table
---@param count integer of the columns that the key may fill
---@return any
local function part_of_key(k, column, count)
   if count == 1 then
      local is_unwrapped = has_fields(k) and #records.fields(k) == 1
      return is_unwrapped and field_of(k, column.name) or k
   elseif has_fields(k) then
      return field_of(k, column.name)
   elseif values.list_length(k) then
      return k[column.place]
   end
   if column.place == 1 then return k end
end

--- What a value gives a column.
---@param v any
---@param column table
---@param whole string? the option `value`
---@return any
local function part_of_value(v, column, whole)
   if not whole and has_fields(v) then return field_of(v, column.name) end
   if column.name:lower() == (whole or "value"):lower() then return v end
end

---@param columns table[] {name=, place=}; those with a place get the parts of a pair's key
---@param count integer of those with a place
---@param whole string?
---@return KeyReader
local function make_reader(columns, count, whole)
   return function(v, k)
      local parts = {}
      for i, column in ipairs(columns) do
         local part
         if column.place then part = part_of_key(k, column, count) end
         if is_nothing(part) then part = part_of_value(v, column, whole) end
         if is_nothing(part) then
            error(("the row has no value for the key %q"):format(column.name), 0)
         end
         parts[i] = part
      end
      if #columns == 1 then return parts[1] end
      return parts
   end
end

--- Sort the columns of a key by what fills them.
---@param names string[]
---@param input table
---@return table[] columns that the window does not fill
---@return integer count of those that a pair's key may fill
---@return string|boolean|nil by_window
local function sort_columns(names, input)
   local columns, count, by_window = {}, 0, nil
   for _, name in ipairs(names) do
      if BOUNDS[name] and input.windowed then
         by_window = by_window and true or BOUNDS[name]
      elseif input.keyed and not BOUNDS[name] then
         count = count + 1
         columns[#columns + 1] = { name = name, place = count }
      else
         columns[#columns + 1] = { name = name }
      end
   end
   return columns, count, by_window
end

--- The target of a table with a key (operators/changes/shown.lua).
---@param names string[] the columns of the key
---@param whole string? the option `value`
---@param input table the node whose rows the table gets
---@param key_parts integer? how many parts each key of its pairs has, if that is known
---@return table target
function M.target(names, whole, input, key_parts)
   local columns, count, by_window = sort_columns(names, input)
   local target = { compares_texts = true }
   if count < #columns or count ~= 1 and count ~= key_parts then
      target = target_keys.made_by(input, make_reader(columns, count, whole), { whole or false })
      target.reads_value = #columns > 0
      target.key_reads, target.starts_with_key = {}, true
      for i, column in ipairs(columns) do
         target.key_reads[i] = column.name == (whole or "value") or column.name
      end
   end
   target.by_window, target.name = by_window, table.concat(names, ",")
   return target
end

--- What a deletion needs of the last value: the parts that key columns may get.
---@param v any
---@param names string[]
---@param whole string?
---@return any
local function key_parts_of(v, names, whole)
   local has_own, fields = not whole and has_fields(v), {}
   for _, name in ipairs(names) do
      if has_own then
         fields[#fields + 1] = find_field(v, name)
      elseif name:lower() == (whole or "value"):lower() then
         return v
      end
   end
   return fields[1] and records.pick(v, unpack(fields))
end

--- Makes the writer of deletions. They have only the key, so `diff` finds two of one key equal.
---@param names string[] the columns of the key
---@param whole string? the option `value`
---@param tools table see compile/row_writers.lua
---@return RowWriter
function M.make_deleter(names, whole, tools)
   local delete = target_keys.make_deleter(tools)
   return function(b, v, k, first, last)
      v = key_parts_of(v, names, whole)
      if v == nil and tools.keyed then return tools.rows_pair(b, nil, k, first, last) end
      delete(b, v, k, first, last)
   end
end

return M
