--- Helps an output to tell the key of its target, for its `target_of` (api/outputs.lua).
local abi = require "tidemill.abi"
local field_names = require "tidemill.api.field_names"
local joined = require "tidemill.values.joined"
local null = require("tidemill.values.marks").null
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local type, rawequal = type, rawequal

local M = {}

local DELETION = "\xdf\0\0\0\1\xa6delete" -- ROW_DELETION (output/row_fields.h)

---@alias KeyReader fun(value: any, key: any, window: table?): any

--- A target that appends shows a withdrawal as a null under the pair's key and its window.
---@param needs_row any whether the writer needs the last row to place that null
---@return table target
function M.appending(needs_row)
   return { by_window = true, appends_versions = true, needs_row = needs_row and true or nil }
end

---@param v any
---@return boolean
function M.is_nothing(v) return rawequal(v, nil) or rawequal(v, null) end

--- Whether a value is a record, and not a list or a single value.
---@param v any
---@return boolean
function M.has_fields(v)
   if type(v) ~= "table" then return views.is_view(v) or joined.is_one(v) end
   return not rawequal(v, null) and (values.list_length(v) or 0) == 0
end

--- A field of a value; mill.null if it has no such field.
---@param v any
---@param name string
---@return any
function M.field(v, name)
   if not M.has_fields(v) or rawequal(v[name], nil) then return null end
   return v[name]
end

--- Make a reader of an option that is a function of the script, or the name of a field.
---@param input table the node whose rows the output gets
---@param f function|string
---@return KeyReader
function M.reader(input, f)
   if type(f) == "string" then return field_names.check("output", f) end
   if not input.keyed then return function(v) return (f(v)) end end
   return function(v, k, window) return (f(k, v, window)) end
end

--- A target whose key is made of the row. Its deletions need the last row.
--- If it can hold a history, the output adds `key_reads`: for each part of the key a field's name,
--- a function of the script, or true for the whole value. With `starts_with_key`, a pair's key
--- takes the place of the first ones.
---@param input table
---@param read KeyReader
---@param computes table the options that `read` depends on
---@return table target
function M.made_by(input, read, computes)
   local key_of = input.keyed and function(k, v, window) return read(v, k, window) end or read
   return {
      key_of = key_of, computes = computes, reads_value = true, needs_row = true,
      compares_texts = true,
   }
end

--- The `make_deleter` of the format "rows": the last row, marked as a deletion.
---@param tools table see compile/row_writers.lua
---@return RowWriter
function M.make_deleter(tools)
   local pack = tools.keyed and tools.rows_pair or tools.rows_value
   return function(b, v, k, first, last)
      abi.C.mill_json_raw(b, DELETION, #DELETION)
      pack(b, v, k, first, last)
   end
end

return M
