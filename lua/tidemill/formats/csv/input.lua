--- Checks the options of format = "csv" in sources, for api/formats.lua.
local editions = require "tidemill.api.editions"
local options = require "tidemill.api.options"
local typed_fields = require "tidemill.api.typed_fields"

local COLUMNS_MAX = 1024 -- LIMIT_COLUMNS_MAX

---@param what string
---@param columns table
---@return table<string, boolean> names
local function check_columns(what, columns)
   local seen, count = {}, 0
   for i, name in pairs(columns) do
      count = count + 1
      if type(i) ~= "number" or type(name) ~= "string" or name == "" then
         options.fail("%s: columns must be a list of names", what)
      elseif seen[name] then
         options.fail("%s: columns has %s twice", what, options.show(name))
      end
      seen[name] = true
   end
   if count ~= #columns or count == 0 or count > COLUMNS_MAX then
      options.fail("%s: columns must be a list of 1 to %d names", what, COLUMNS_MAX)
   end
   return seen
end

---@param what string
---@param given table
local function check_received_csv(what, given)
   if not given.columns then
      options.fail('%s: received data has no header line; name the columns: '
         .. 'columns = {"time", "user"}', what)
   elseif given.header or given.multiline then
      options.fail("%s: %s is an option of files", what, given.header and "header" or "multiline")
   end
end

--- Check the bytes with a meaning: separator, escape.
---@param what string
---@param given table
local function check_marks(what, given)
   local separator = given.separator or ","
   if #separator == 0 or #separator > 4 or separator:find('["\r\n%z]') then
      options.fail("%s: separator must be one to four bytes, without a quote or line end", what)
   end
   local escape = given.escape
   if escape and (#escape ~= 1 or escape:find('["\r\n%z]') or separator:find(escape, 1, true)) then
      options.fail('%s: escape must be one byte that comes before a quote: escape = "\\\\"', what)
   end
end

---@param what string
---@param given table
local function check_null(what, given)
   local null = given.null
   if null == nil then
      given.is_empty_null = editions.follows("csv_empties") or nil
   elseif null and type(null) ~= "string" then
      options.fail("%s: null = %s is not allowed; it must be a string, or false", what,
         options.show(null))
   elseif null and null:find("%z") then
      options.fail("%s: null contains a NUL byte", what)
   end
end

---@param what string
---@param given table
---@param is_file boolean
local function check_csv(what, given, is_file)
   local columns = given.columns and check_columns(what, given.columns)
   if given.types then typed_fields.check(what, given.types, columns) end
   check_marks(what, given)
   check_null(what, given)
   if given.comment and not given.comment:find('^[^"\r\n%z]+$') then
      options.fail('%s: comment must be what a line begins with, such as "#", without a quote',
         what)
   end
   if not is_file then given.separator = given.separator or "," end
   if not is_file then check_received_csv(what, given) end
   if not columns and given.header == false then
      options.fail("%s: without a header, columns = {...} must name the columns", what)
   end
end

local EMPTY = '%s: the column %q has an empty field, which is read as "", not nil, so it counts as '
   .. 'present at %s; add the option null = "" to read unquoted empty fields as nil, or compare '
   .. 'the field with ""'

--- "null" if an empty field is one, or else the columns in which it gets a warning (csv_empties.h).
--- A lineage asks without `tested`, so that neither changes what a state means.
---@param given table
---@param names table? as for formats.describe
---@return string?
local function prepare(given, names)
   if given.null ~= nil or not (names and names.tested) then return nil end
   if given.is_empty_null then return "null" end
   local texts = {}
   for _, test in ipairs(names.tested) do
      if (given.types and given.types[test.name] or "string") == "string"
         and not test.name:find("%z") then
         local warning = EMPTY:format(names.label, test.name, test.place)
         texts[#texts + 1] = test.name .. "\0" .. warning .. "\0"
      end
   end
   return texts[1] and table.concat(texts)
end

---@param given table
---@return table<string, boolean>?
local function field_names(given) return given.columns and check_columns("csv", given.columns) end

return {
   csv = {
      check = check_csv, prepare = prepare, describe = typed_fields.describe,
      field_names = field_names,
   },
}
