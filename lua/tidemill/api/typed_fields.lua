--- The option `types` of sources, and the description of named fields for C (struct csv_options).
local collections = require "tidemill.values.collections"
local options = require "tidemill.api.options"

local M = {}

local TYPES = { "string", "number", "decimal", "boolean", "time" }

---@param what string the source, for messages
---@param types table the option
---@param columns table<string, boolean>? the names that exist, if they are known
function M.check(what, types, columns)
   for name, kind in pairs(types) do
      if type(name) ~= "string" then
         options.fail('%s: types must name its columns: types = {price = "number"}', what)
      elseif not options.check_value({ type = "choice", unpack(TYPES) }, kind) then
         options.fail("%s: types: %s must be one of %s, not %s", what, name,
            table.concat(TYPES, ", "), options.show(kind))
      elseif columns and not columns[name] then
         options.fail("%s: types: there is no column %s", what, options.show(name))
      end
   end
end

--- Like M.check, for records that have the types of JSON already.
---@param what string
---@param types table
function M.check_decimals(what, types)
   for name, kind in pairs(types) do
      if type(name) ~= "string" or name == "" then
         options.fail('%s: types must name its fields: types = {price = "decimal"}', what)
      elseif kind ~= "decimal" then
         options.fail('%s: types: in this format, %s can only be made "decimal", not %s; '
            .. "convert it in a function, with tostring, mill.number or mill.time",
            what, name, options.show(kind))
      end
   end
end

---@param types table<string, string>
---@return string[] names
---@return string[] types
local function describe_types(types)
   local typed, kinds = collections.sorted_keys(types), {}
   for i, name in ipairs(typed) do kinds[i] = types[name] end
   return typed, kinds
end

local NO_NAMES = { reads = {}, spelled = {} }

---@param given table checked options
---@param names table? as for formats.describe
---@return table
function M.describe(given, names)
   local typed, types = describe_types(given.types or {})
   names = names or NO_NAMES
   return {
      columns = given.columns or {}, typed = typed, types = types,
      separator = given.separator or "", header = given.header or false,
      multiline = given.multiline or false, escape = given.escape or "",
      comment = given.comment, excel = given.excel,
      has_null = type(given.null) == "string", null = given.null or "",
      reads = names.reads, spelled = names.spelled, has_key = given.key ~= nil,
   }
end

return M
