--- Side tables, mill.table: t[key] is a row or nil. A row is a view that is valid until the call
--- ends. C has the rows, once for all workers (script/side_tables.h). The script's object is only
--- the table's number.
local abi = require "tidemill.abi"
local encodings = require "tidemill.api.encodings"
local format_kinds = require "tidemill.api.format_kinds"
local formats = require "tidemill.api.formats"
local integers = require "tidemill.values.integers"
local options = require "tidemill.api.options"
local query = require "tidemill.api.tables.query"
local rooms = require "tidemill.api.rooms"
local views = require "tidemill.values.views"
local ffi, C = abi.ffi, abi.C

local type, error, band, cast = type, error, bit.band, ffi.cast
local new_table = require "table.new"

local M = {}

local TABLES_MAX = 64 -- LIMIT_SIDE_TABLES_MAX

local FORMAT_OF = {} -- by the ending of a file's name
for name, can in pairs(format_kinds.INPUTS) do
   for _, ending in ipairs(can.table_endings or {}) do FORMAT_OF[ending] = name end
end

local handle_type = ffi.typeof("struct mill_lookup")
local slice_type = ffi.typeof("struct mill_slice")
local head_pointer = ffi.typeof("const struct mill_side_head *")

-- Up to this many rows, Lua knows the number of the row for each string key, so a lookup does not
-- hash the key's bytes. Up to this many bytes, the fields of the rows are gathered, too
-- (views.lua). Both are done for all rows at once. If it were done one by one, LuaJIT would compile
-- loops for the slow way, which is hardly used later.
local KNOWN_MAX, KNOWN_BYTES_MAX = 2 ^ 18, 16 * 2 ^ 20

-- For a larger table, this many strings of the keys that were found last are kept, so that they are
-- not collected and made again. Every lookup stores its key, without a branch, for the same reason.
local KEPT_MAX = 65536

-- What this Lua state knows of each table, by the table's number. It is in structs and not in Lua
-- tables, so that a lookup needs fewer tests. `newest` is NULL where no records run.
local side_type = ffi.typeof [[
   struct {
      const struct mill_side *const *newest; /* which C keeps up to date */
      uint32_t serial; /* of the one that was the newest at the last look */
   }
]]
local side_array = ffi.new(ffi.typeof("$[$]", side_type, TABLES_MAX))
local sides = cast(ffi.typeof("$ *", side_type), side_array)

-- By table: the numbers of the rows by key; for a large table, the keys that were found last.
-- Nothing reads kept_of; it only keeps the strings alive.
local numbers_of = {}
local kept_of = {} -- luacheck: ignore 241

-- By table: true if its keys are strings, false if numbers; nil if both, or after the warning.
local has_strings = {}
local KINDS_SAMPLE = 1000

local view_of_row = views.of_side

local function no_rows()
   error("a mill.table has rows while the job runs, not while the script is loaded", 3)
end

local function bad_key(key)
   error(("a mill.table has strings and numbers as keys, not %s"):format(type(key)), 3)
end

local function kind_of_keys(newest, count)
   local key, is_string = slice_type(), nil
   for number = 1, count, math.ceil(count / KINDS_SAMPLE + 0.5) do
      local this = C.mill_side_key(newest, number, key)
      if number > 1 and this ~= is_string then return nil end
      is_string = this
   end
   return is_string
end

--- Warn once if a string is looked up in a table of number keys, or the reverse.
local function note_miss(index, newest, is_string)
   if has_strings[index] == not is_string then
      has_strings[index] = nil
      C.mill_side_doubt_key(newest, is_string)
   end
end

--- Take the rows of a table, at the start or after its file was replaced.
local function renew(index, newest)
   local rows, count = C.mill_side_rows(newest), C.mill_side_count(newest)
   numbers_of[index], kept_of[index] = false, false
   has_strings[index] = kind_of_keys(newest, count)
   local gathered = 0
   if count <= KNOWN_MAX then
      local numbers, key, bytes = {}, slice_type(), 0
      for number = 1, count do
         bytes = bytes + rows[number].len
         if C.mill_side_key(newest, number, key) then
            numbers[ffi.string(key.ptr, key.len)] = number
         end
      end
      numbers_of[index] = numbers
      gathered = bytes <= KNOWN_BYTES_MAX and count or 0
   else
      local kept = new_table(KEPT_MAX, 0)
      for i = 1, KEPT_MAX do kept[i] = false end
      kept_of[index] = kept
   end
   views.set_side(index, rows, gathered, newest)
   sides[index].serial = cast(head_pointer, newest).serial -- last, so that a failure is tried again
end

local handle = {}

function handle.__index(self, key)
   local index = self.tidemill_index_
   local side = sides[index]
   if side.newest == nil then no_rows() end
   local newest = side.newest[0]
   if cast(head_pointer, newest).serial ~= side.serial then renew(index, newest) end
   local number
   if type(key) == "string" then
      local numbers = numbers_of[index]
      if numbers then
         number = numbers[key] or 0
      else
         number = C.mill_side_find(newest, key, #key)
         kept_of[index][band(number, KEPT_MAX - 1) + 1] = key
      end
   elseif type(key) == "number" then
      number = C.mill_side_find_number(newest, key)
   elseif key == nil then
      return nil
   elseif integers.is_one(key) then
      number = C.mill_side_find_integer(newest, integers.to_cell(key))
   else
      bad_key(key)
   end
   if number == 0 then
      note_miss(index, newest, type(key) == "string")
      return nil
   end
   local view = view_of_row(number, index)
   return view -- a tail call would end a trace that begins here
end

function handle.__newindex()
   error("a mill.table is read only; its file can be replaced while the job runs", 2)
end

function handle.__len() error("a mill.table has no length", 2) end

function handle.__tostring(self) return ("mill.table %d"):format(self.tidemill_index_ + 1) end

ffi.metatype(handle_type, handle)

--- Attach this Lua state to the rows of all tables.
---@param pointer userdata? the rows of all tables, which C keeps up to date; nil if there are none
---@param count integer
local function bind(pointer, count, view)
   ffi.fill(side_array, ffi.sizeof(side_array))
   view_of_row = view
   if pointer == nil then return end
   local newest = cast("const struct mill_side *const *", pointer)
   for i = 0, count - 1 do
      sides[i].newest = newest + i
      renew(i, newest[i])
   end
end

--- Attach a worker to the tables. Its rows are valid as long as the running chunk.
function M.bind(pointer, count) bind(pointer, count, views.of_side) end

--- Attach the Lua state of for_each_batch to the tables.
function M.bind_rows(pointer, count) bind(pointer, count, views.of_side_rows) end

-- The options of other formats are known too, so that formats.check can name their format.
local SCHEMA = rooms.group("format")
SCHEMA.encoding = rooms.group("encoding").encoding
for name, spec in pairs(rooms.METHODS.mill.table.options) do SCHEMA[name] = spec end
SCHEMA.pattern = nil

local function of_file(path, given)
   if type(path) ~= "string" or path == "" or path:find("%z") then
      options.fail("mill.table: the path must be a string, not %s", options.show_path(path))
   end
   local checked = options.check("mill.table", SCHEMA, given)
   if not checked.key or checked.key == "" or checked.key:find("%z") then
      options.fail('mill.table: needs key = "NAME", the field that has the key')
   end
   checked.format = checked.format or FORMAT_OF[path:match("%.(%w+)$") or ""]
   if not checked.format then
      options.fail('mill.table: needs format = "csv" or "json" to read %s',
         options.show(path))
   end
   formats.check("mill.table", checked, true)
   encodings.check("mill.table", checked.encoding)
   return { path = path, options = checked }
end

local function of_query(place, given, is_test)
   local settings, checked = query.check(place, given)
   if is_test and not checked.sample then
      options.fail('mill.table: tests use no database; name a file with rows: sample = "rows.json"')
   elseif is_test then
      return of_file(checked.sample, { key = checked.key })
   end
   return {
      path = "the query", settings = settings,
      options = { format = "json", key = checked.key or "" },
   }
end

--- mill.table(place, options): a table for the job that is being made.
---@param tables table the script's list of tables, for the plan
---@param is_test boolean? `tidemill test` loads the script
function M.make(tables, place, given, is_test)
   if #tables == TABLES_MAX then
      options.fail("mill.table: a job has at most %d tables", TABLES_MAX)
   end
   local t = (query.is_meant(place, given) and of_query or of_file)(place, given, is_test)
   t.label = ("mill.table at %s"):format((options.where():gsub(": $", "")))
   tables[#tables + 1] = t
   return handle_type(#tables - 1)
end

--- @return integer the number of the table that a value is, from 1; 0 for any other value
function M.number_of(value)
   return ffi.istype(handle_type, value) and value.tidemill_index_ + 1 or 0
end

--- The tables as plain values, for C.
---@param spelled table list of names of fields in the script
function M.describe(tables, spelled)
   local list = {}
   for i, t in ipairs(tables) do
      list[i] = formats.describe(t.options, {
         path = t.path, key = t.options.key, label = t.label, encoding = t.options.encoding,
         settings = t.settings, beside = t.beside,
      }, { reads = { t.options.key }, spelled = spelled })
   end
   return list
end

return M
