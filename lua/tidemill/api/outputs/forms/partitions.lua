--- The option partition_by: a row's folder as Hive names it, "day=2024-05-13/country=DE/". It is
--- made in the workers, so a row that cannot have a folder becomes a dead letter.
local abi = require "tidemill.abi"
local caller = require "tidemill.api.row_function"
local field_names = require "tidemill.api.field_names"
local local_times = require "tidemill.api.outputs.forms.local_times"
local null = require("tidemill.values.marks").null
local options = require "tidemill.api.options"
local s3 = require "tidemill.api.s3"
local times = require "tidemill.api.times"

local ffi, C = abi.ffi, abi.C

local M = {}

local LEVELS_MAX = 16
local NAME_BYTES_MAX = 255 -- of one folder
local PATH_BYTES_MAX = 950 -- with a part file's name, it fits into a key of S3
local KNOWN_MAX = 4096 -- values of a level whose folder is remembered
local NO_VALUE = "__HIVE_DEFAULT_PARTITION__"
local SPECIAL = "[%z\1-\31\127\"#%%'*/:<=>?[\\%]^{|}]"
local FORMS = 'a list of names, such as { "day", "country" }; an entry can be { day = function }'
local RESULTS = 'partition_by must return a table such as { day = "2024-05-13" }, or a list of them'

---@class Partitions
---@field levels { name: string, fn: function? }[]
---@field fn function? gives all levels
---@field fields string[] the names that stand for fields
---@field key_columns string[]
---@field bytes_max integer of a path
---@field zone WindowZone? in which the bounds of windows are written; nil: UTC
---@field text string tells it from other values of the option

---@param byte string
---@return string
local function escape_byte(byte) return ("%%%02X"):format(byte:byte()) end

--- Readers pass over folders that begin with "." or "_".
---@param name string
---@return string
local function escape_name(name)
   return (name:gsub(SPECIAL, escape_byte):gsub("^[._]", escape_byte))
end

--- Readers take "NULL" and NO_VALUE for a null, so such a text is escaped.
---@param name string
---@param value any
---@param tools table see compile/row_writers.lua
---@return string
local function escape_value(name, value, tools)
   if value == nil or rawequal(value, null) or value == "" then return NO_VALUE end
   if type(value) ~= "string" then
      C.mill_buffer_clear(tools.scratch)
      tools.json(tools.scratch, value)
      C.mill_json_end(tools.scratch)
      value = ffi.string(C.mill_buffer_data(tools.scratch), C.mill_buffer_size(tools.scratch))
      if value:find("^[[{]") then
         error(("partition_by needs a string, number or boolean for %q"):format(name), 0)
      end
   end
   if value == NO_VALUE or value:upper() == "NULL" then return (value:gsub("^.", escape_byte)) end
   return (value:gsub(SPECIAL, escape_byte))
end

---@param name string
---@param tools table
---@return fun(value: any): string folder_of
local function namer(name, tools)
   local start, known, count = escape_name(name) .. "=", {}, 0
   return function(value)
      if value == nil then value = "" end
      local folder = known[value]
      if folder then return folder end
      folder = start .. escape_value(name, value, tools) .. "/"
      if #folder - 1 > NAME_BYTES_MAX then
         error(("the value of %q is too long for the name of a folder"):format(name), 0)
      elseif C.mill_utf8_count(folder, #folder, 0, #folder) < 0 then
         error(("the value of %q is not UTF-8, so it cannot name a folder"):format(name), 0)
      end
      if count == KNOWN_MAX then known, count = {}, 0 end
      known[value], count = folder, count + 1
      return folder
   end
end

---@param bound_ms number
---@return string
local function write_utc(_, bound_ms) return times.format(bound_ms) end

--- A name means what it does as a column: the key, a bound of the window, or a field.
---@param name string
---@param by Partitions
---@param tools table
---@return function read(value, key, window's start, its end)
local function reader(name, by, tools)
   for i, column in ipairs(tools.keyed and by.key_columns or {}) do
      if column == name then
         local is_only = #by.key_columns == 1
         return function(_, k)
            if is_only and type(k) ~= "table" then return k end
            if k[name] ~= nil then return k[name] end
            return is_only and k or k[i]
         end
      end
   end
   if tools.windowed and (name == "window_start" or name == "window_end") then
      local write = by.zone and local_times.writer(by.zone) or write_utc
      if name == "window_end" then return function(_, k, _, last) return write(k, last) end end
      return function(_, k, first) return write(k, first) end
   end
   return field_names.check("partition_by", name, { may_lack = true })
end

---@param by Partitions
---@param tools table
---@return RowWriter
local function levels_writer(by, tools)
   local writers = {}
   for i, level in ipairs(by.levels) do
      local read = caller(level.fn, tools) or reader(level.name, by, tools)
      local folder_of, before = namer(level.name, tools), writers[i - 1]
      writers[i] = function(b, v, k, first, last, filled)
         if before then before(b, v, k, first, last, filled) end
         local folder = folder_of(read(v, k, first, last, filled))
         C.mill_json_raw(b, folder, #folder)
      end
   end
   return writers[#writers]
end

---@param t table
---@return string[] its keys; empty unless all are names
local function sorted_names(t)
   local names = {}
   for name in pairs(t) do
      if type(name) ~= "string" or name == "" then return {} end
      names[#names + 1] = name
   end
   table.sort(names)
   return names
end

---@param by Partitions
---@param tools table
---@return RowWriter
local function function_writer(by, tools)
   local call, namers, count = caller(by.fn, tools), {}, 0
   local function put(b, name, value)
      if not namers[name] then
         if count == LEVELS_MAX then namers, count = {}, 0 end
         namers[name], count = namer(name, tools), count + 1
      end
      local folder = namers[name](value)
      C.mill_json_raw(b, folder, #folder)
   end
   local function put_all(b, result)
      if type(result) == "string" then
         for level in (result:gsub("/$", "") .. "/"):gmatch("(.-)/") do
            local name, value = level:match("^([^=]+)=(.*)")
            put(b, name or error(RESULTS .. ", or a text of NAME=VALUE/", 0), value)
         end
         return
      end
      local names = type(result) == "table" and sorted_names(result) or {}
      if #names == 0 then error(RESULTS .. "; for no value, write mill.null", 0) end
      for _, name in ipairs(names) do put(b, name, result[name]) end
   end
   return function(b, v, k, first, last, filled)
      local result = call(v, k, first, last, filled)
      if type(result) ~= "table" or result[1] == nil then return put_all(b, result) end
      for _, level in ipairs(result) do put_all(b, level) end
   end
end

---@param by Partitions
---@param tools table see compile/row_writers.lua
---@return RowWriter write appends a row's folder
function M.writer(by, tools)
   local write = (by.fn and function_writer or levels_writer)(by, tools)
   return function(b, v, k, first, last, filled)
      local from = C.mill_buffer_size(b)
      write(b, v, k, first, last, filled)
      if C.mill_buffer_size(b) - from > by.bytes_max then
         error(("the path of its partition has more than %d bytes"):format(by.bytes_max), 0)
      end
   end
end

--- The functions and the names of fields that choose a row's folder.
---@param by Partitions?
---@return (function|string)[]
function M.readers(by)
   local readers = { by and by.fn }
   for i, level in ipairs(by and by.levels or {}) do readers[i] = level.fn or level.name end
   return readers
end

--- How the names of the folders begin, as in "day=/shop=/". It is "*" if a function chooses them.
---@param by Partitions
---@return string
function M.levels_of(by)
   local starts = {}
   for i, level in ipairs(by.levels) do starts[i] = escape_name(level.name) .. "=/" end
   return by.fn and "*" or table.concat(starts)
end

---@param given any
---@return any[]
local function as_list(given) return type(given) == "table" and given[1] and given or { given } end

---@param entry any
---@return table? level
local function read_level(entry)
   if type(entry) == "string" and entry ~= "" then return { name = entry } end
   local names = type(entry) == "table" and sorted_names(entry) or {}
   local fn = #names == 1 and entry[names[1]]
   return type(fn) == "function" and { name = names[1], fn = fn } or nil
end

---@param given any the option
---@param key_columns string[] the names of a pair's key
---@param target string
---@return Partitions?
function M.check(given, key_columns, target)
   if given == nil then return nil end
   local by = { levels = {}, fields = {}, key_columns = key_columns, text = "a function",
      bytes_max = PATH_BYTES_MAX - (s3.is_url(target) and #target or 0) }
   if type(given) == "function" then
      by.fn = given
      return by
   end
   local list, names, seen = as_list(given), {}, {}
   for _ in pairs(list) do
      local level = read_level(list[#names + 1])
      if not level then
         options.fail("to_files: partition_by must be a function, or %s", FORMS)
      elseif seen[level.name] then
         options.fail("to_files: partition_by has %q twice", level.name)
      elseif #names == LEVELS_MAX then
         options.fail("to_files: partition_by can have at most %d names", LEVELS_MAX)
      end
      names[#names + 1], by.levels[#names + 1], seen[level.name] = level.name, level, true
      if not level.fn then by.fields[#by.fields + 1] = level.name end
   end
   by.text = table.concat(names, "/")
   return by
end

return M
