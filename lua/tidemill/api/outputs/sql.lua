--- Checks the options of the group `sql`, which the outputs to SQL tables share. They become the
--- settings of engine/pipeline/output/sql.
local backlog = require "tidemill.api.outputs.backlog"
local databases = require "tidemill.api.databases"
local editions = require "tidemill.api.editions"
local options = require "tidemill.api.options"
local sql_keys = require "tidemill.api.outputs.sql_keys"
local window_zones = require "tidemill.api.window_zones"

local M = {}

local NAME_BYTES_MAX, KEY_COLUMNS_MAX = 63, 32 -- LIMIT_COLUMN_NAME_BYTES, LIMIT_KEY_COLUMNS_MAX
local TYPE = {
   type = "choice", "string", "integer", "number", "decimal", "boolean", "time", "json", "bytes",
}
local UNIT = { type = "choice", "days", "s", "ms", "us", "ns" }

local function check_name(what, option, name)
   if type(name) ~= "string" or name == "" or #name > NAME_BYTES_MAX or name:find("%c") then
      options.fail("%s: %s needs a name of 1 to %d bytes, not %s", what, option, NAME_BYTES_MAX,
         options.show(name))
   end
   return name
end

local function key_lines(what, key, columns)
   local names, seen = type(key) == "table" and key or { key }, {}
   if #names == 0 or #names > KEY_COLUMNS_MAX then
      options.fail("%s: key must be a column's name, or a list of 1 to %d", what, KEY_COLUMNS_MAX)
   end
   for _, name in ipairs(names) do
      if seen[check_name(what, "key", name):lower()] then
         options.fail("%s: key has %q twice", what, name)
      elseif columns and not columns[name] then
         options.fail("%s: columns must have the key %q too", what, name)
      end
      seen[name:lower()] = true
   end
   return table.concat(names, "\n")
end

local COLUMNS = { name = "columns", word = "type", choice = TYPE,
   example = '{ word = "string", n = "integer" }' }
local UNITS = { name = "units", word = "unit", choice = UNIT,
   example = '{ joined = "days", seen = "us" }' }

--- An option that has a word for each of some columns, as lines "WORD NAME".
local function column_lines(what, option, columns)
   if #columns > 0 or next(columns) == nil then
      options.fail("%s: %s must have names with %ss: %s", what, option.name, option.word,
         option.example)
   end
   local lines = {}
   for name in pairs(columns) do lines[#lines + 1] = check_name(what, option.name, name) end
   table.sort(lines)
   for i, name in ipairs(lines) do
      local word, allowed = options.check_value(option.choice, columns[name])
      if not word then
         options.fail("%s: %s: the %s of %s must be %s", what, option.name, option.word, name,
            allowed)
      end
      lines[i] = word .. " " .. name
   end
   return table.concat(lines, "\n")
end

local function unit_lines(what, units, columns)
   local lines = column_lines(what, UNITS, units)
   for name in lines:gmatch("%S+ ([^\n]+)") do
      if name == "window_start" or name == "window_end" then
         options.fail("%s: units: %s needs no unit; remove it", what, name)
      elseif columns and not columns[name] then
         options.fail("%s: columns must have %q of units too", what, name)
      end
   end
   return lines
end

local function check_missing(what, checked)
   if checked.missing == "keep" and checked.key == nil then
      options.fail('%s: missing = "keep" needs a key, to find the row whose columns it keeps', what)
   elseif checked.missing == "keep" and checked.nulls == "default" then
      options.fail('%s: with missing = "keep", a null is always NULL; remove nulls', what)
   end
   return checked.missing
end

--- Set the time zone that the script has given all windows of a stream's records, if any.
---@param what string
---@param node table
---@param settings table with `create`, the output makes its table, whose columns take instants
local function set_zone(what, node, settings)
   local zone = node.windowed and window_zones.of(node) or {}
   local by_key = type(zone.place) == "function"
   if not (by_key or zone.problem) then
      settings.zone = zone.place
   elseif editions.follows("many_zones") then
      settings.has_many_zones = true
   elseif not by_key then
      table.insert(node.job.notes, ("%s%s: %s, so their times are written in UTC; give each stream "
         .. "an output of its own"):format(options.where(), what, zone.problem))
   elseif not settings.create then
      table.insert(node.job.notes, ("%s%s: each key has its own zone, so window_start and "
         .. "window_end are written in UTC. For a local date, put window:format() into the value")
         :format(options.where(), what))
   end
end

--- A table without a key cannot replace a row.
local function check_appending(what, input)
   local changes = input.changes
   if not changes then return end
   if changes.is_corrected then
      table.insert(input.job.notes, ("%s%s: %s has correct_for, and a table without a key gets a "
         .. "further row for each correction; to replace rows, give it a key with the window in it")
         :format(options.where(), what, changes.from))
   end
   local can_go = not changes.never_go or changes.dropped_by
   if can_go and not input.keyed then return end -- all outputs refuse such records
   local key = input.keyed and '"key"' or '"COLUMN"'
   editions.refuse("table_keys", ("%s: %s gives rows that change, and a table without a key gets "
      .. "one more row for each version. To replace rows, write key = %s; to keep all versions, "
      .. "put updates() before it"):format(what, changes.from,
      input.windowed and ('{ %s, "window_start" }'):format(key) or key))
end

--- Check the key of a table that gets corrected results straight from their windows.
---@param names table its columns
local function check_corrections(what, input, names)
   local changes = input.changes
   if not (changes and changes.is_corrected) then return end
   for _, name in ipairs(names) do
      if name == "window_start" or name == "window_end" then return end
   end
   -- A field of the value may tell the window, but a null has no fields.
   if changes.is_plain and input.windowed and (input.nulls_from or #names == 1) then
      options.fail("%s: %s has correct_for, so a correction would change the row of another "
         .. 'window; write key = { "%s", "window_start" }', what, changes.from, names[1])
   end
end

---@return tidemill.Columns
local function describe_columns(checked, names, settings)
   local columns = {
      key = names, value = checked.value, replaces_rows = true, keeps_last = checked.keep ~= nil,
      keeps_missing = checked.missing == "keep",
      way_to_number = checked.create and not checked.columns and "columns" or nil,
   }
   function columns.type_of(name)
      if (checked.units or {})[name] then return "time" end
      local declared = checked.columns and (checked.columns[name] or false)
      if declared ~= "time" then return declared end -- SQLite needs the unit too
   end
   function columns.set_times(times) settings.times = table.concat(times, "\n") end
   function columns.check_keys(keys, fieldless)
      settings.checked_keys = table.concat(keys, "\n")
      settings.fieldless_keys = fieldless[1] and table.concat(fieldless, "\n")
   end
   return columns
end

---@param what string
---@param checked table
local function check_keyless(what, checked)
   if checked.keep then options.fail('%s: keep = "last" needs a key', what) end
   if checked.owns then options.fail("%s: owns needs a key", what) end
end

--- Add the settings that engine/pipeline/output/sql/columns.h describes.
local function describe(what, checked, settings)
   settings.columns = checked.columns and column_lines(what, COLUMNS, checked.columns)
   settings.units = checked.units and unit_lines(what, checked.units, checked.columns)
   settings.nulls, settings.missing = checked.nulls, check_missing(what, checked)
   backlog.settings(settings, checked)
   settings.key = checked.key ~= nil and key_lines(what, checked.key, checked.columns) or nil
   settings.value = checked.value and check_name(what, "value", checked.value)
   settings.create = checked.create
   settings.is_quiet = editions.silences("quiet_outputs") or nil
   if not checked.key then check_keyless(what, checked) end
   local node = databases.output(what, checked.table, checked.id, settings)
   local names = type(checked.key) == "string" and { checked.key } or checked.key
   function node.follow(input)
      if checked.local_times ~= false then set_zone(what, input, settings) end
      if not names then return check_appending(what, input) end
      check_corrections(what, input, names)
   end
   function node.target_of(input, key_parts)
      return names and sql_keys.target(names, checked.value, input, key_parts)
   end
   function node.make_deleter(tools) return sql_keys.make_deleter(names, checked.value, tools) end
   node.columns = describe_columns(checked, names, settings)
   node.way_to_key, node.owns_target = "give the table a key", checked.owns
   return node
end

M.check_name, M.describe = check_name, describe

return M
