--- Side tables, mill.table: t[key] is a row, a list of rows, or nil. A row is a view that is valid
--- until the call ends. C has the rows, once for all workers (script/side_tables.h). The script's
--- object is only the table's number.
local abi = require "tidemill.abi"
local caller = require "tidemill.api.caller"
local editions = require "tidemill.api.editions"
local encodings = require "tidemill.api.encodings"
local format_kinds = require "tidemill.api.format_kinds"
local formats = require "tidemill.api.formats"
local number_kinds = require "tidemill.values.numbers"
local options = require "tidemill.api.options"
local query = require "tidemill.api.tables.query"
local rooms = require "tidemill.api.rooms"
local search = require "tidemill.api.tables.search"
local shapes = require "tidemill.api.tables.shape"
local views = require "tidemill.values.views"
local ffi, C = abi.ffi, abi.C

local type, error, band, cast = type, error, bit.band, ffi.cast
local new_table = require "table.new"
local find_entry, is_exact, to_cell = search.find, number_kinds.is_exact, number_kinds.to_cell

local M = {}

--- The message for a lookup in a Lua state that has no rows.
M.why_no_rows = "a mill.table has rows while the job runs, not while the script is loaded"

local TABLES_MAX = 64 -- LIMIT_SIDE_TABLES_MAX
local FOLLOWED_REFRESH_MS = 60000
local BY_KEY = 0      -- enum mill_side_search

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

-- By the script's object: the table as the plan has it.
local planned = setmetatable({}, { __mode = "k" })

local function no_rows()
   options.fail("%s", M.why_no_rows)
end

local function bad_lookup(t, wrong)
   error(("this mill.table is read as %s: %s"):format(shapes.usage(planned[t].shape), wrong), 3)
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

--- Take the keys of a table whose key is one column.
local function renew_keys(index, newest)
   local count = C.mill_side_count(newest)
   has_strings[index] = kind_of_keys(newest, count)
   if count <= KNOWN_MAX then
      local numbers, key = {}, slice_type()
      for number = 1, count do
         if C.mill_side_key(newest, number, key) then
            numbers[ffi.string(key.ptr, key.len)] = number
         end
      end
      numbers_of[index] = numbers
   else
      local kept = new_table(KEPT_MAX, 0)
      for i = 1, KEPT_MAX do kept[i] = false end
      kept_of[index] = kept
   end
end

local function may_gather(rows, count)
   if count > KNOWN_MAX then return false end
   local bytes = 0
   for number = 1, count do bytes = bytes + rows[number].len end
   return bytes <= KNOWN_BYTES_MAX
end

--- Take the rows of a table, at the start or after its file was replaced.
local function renew(index, newest)
   local head, rows = cast(head_pointer, newest), C.mill_side_rows(newest)
   numbers_of[index], kept_of[index] = false, false
   if head.search == BY_KEY then renew_keys(index, newest) end
   views.set_side(index, rows, may_gather(rows, head.row_count) and head.row_count or 0, newest)
   sides[index].serial = head.serial -- last, so that a failure is tried again
end

---@param index integer
---@return ffi.cdata* rows struct mill_side *
---@return ffi.cdata* head the same as a struct mill_side_head *
local function newest_of(index)
   local side = sides[index]
   if side.newest == nil then no_rows() end
   local newest = side.newest[0]
   local head = cast(head_pointer, newest)
   if head.serial ~= side.serial then renew(index, newest) end
   return newest, head
end

--- What a script gets for an entry: its row, or a new list of its rows.
---@param index integer
---@param head ffi.cdata*
---@param entry integer
---@return any
local function value_of(index, head, entry)
   local firsts = head.firsts
   if firsts == nil then
      local view = view_of_row(entry, index)
      return view -- a tail call would end a trace that begins here
   end
   local before = firsts[entry] - 1
   local count = firsts[entry + 1] - 1 - before
   local list = new_table(count, 0)
   for i = 1, count do list[i] = view_of_row(before + i, index) end
   return list
end

local handle = {}

function handle.__index(self, key)
   local index = self.tidemill_index_
   local newest, head = newest_of(index)
   local number, wrong
   if key == nil then
      return nil
   elseif head.search ~= BY_KEY then
      number, wrong = find_entry(newest, head, key)
      if not number then bad_lookup(self, wrong) end
      if number == 0 then return nil end
   elseif type(key) == "string" then
      local numbers = numbers_of[index]
      if numbers then
         number = numbers[key] or 0
      else
         number = C.mill_side_find(newest, key, #key)
         kept_of[index][band(number, KEPT_MAX - 1) + 1] = key
      end
   elseif type(key) == "number" then
      number = C.mill_side_find_number(newest, key)
   elseif is_exact(key) then
      number = C.mill_side_find_exact(newest, to_cell(key))
   else
      bad_key(key)
   end
   if number == 0 then
      note_miss(index, newest, type(key) == "string")
      return nil
   end
   local value = value_of(index, head, number)
   return value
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

--- The key that pairs gives with a row.
---@param names string[] the key's columns
---@param row any
---@return any
local function key_of_row(names, row)
   if #names == 1 then return row[names[1] == "" and views.fields(row)[1] or names[1]] end
   local key = {}
   for i, name in ipairs(names) do key[i] = row[name] end
   return key
end

---@param place table a loop's place: {the table's number, its key's columns, the last entry}
---@return any key, any value
local function step(place)
   local index, names, entry = place[1], place[2], place[3] + 1
   local newest, head = newest_of(index)
   if entry > C.mill_side_count(newest) then return end
   place[3] = entry
   local value = value_of(index, head, entry)
   if #names == 0 then return entry, value end
   return key_of_row(names, head.firsts == nil and value or value[1]), value
end

--- pairs for a table: its entries, in the order of their first rows.
---@param t ffi.cdata*
---@return function, table, nil
function M.pairs(t) return step, { t.tidemill_index_, planned[t].shape.key, 0 }, nil end

--- Have the table searched as a set of networks, for mill.network.
---@param t ffi.cdata*
---@return string what tells the table from others
function M.use_as_networks(t)
   local shape = planned[t].shape
   if #shape.key ~= (shape.network and 0 or 1) or shape.from or shape.to then
      options.fail('mill.network: needs a table with network = "NAME", or one whose key is a '
         .. "network; this one is read as %s", shapes.usage(shape))
   end
   shape.is_key_network = not shape.network
   return M.name(planned[t])
end

--- Search a table that use_as_networks has got.
---@param t ffi.cdata*
---@param address string
---@return integer above 0 if a network has the address; -1 if it is not an address
function M.find_address(t, address)
   local newest, head = newest_of(t.tidemill_index_)
   if not head.has_networks then
      options.fail("mill.network: give it the table above the operator, and keep the result in a "
         .. "local")
   end
   local found = C.mill_side_find_address(newest, 1, address, #address)
   return found
end

-- The options of other formats are known too, so that formats.check can name their format.
local SCHEMA = rooms.group("format")
SCHEMA.encoding = rooms.group("encoding").encoding
for name, spec in pairs(rooms.METHODS.mill.table.options) do SCHEMA[name] = spec end
for name, spec in pairs(shapes.OPTIONS) do SCHEMA[name] = spec end
SCHEMA.pattern = nil

local function of_file(path, given)
   if type(path) ~= "string" or path == "" or path:find("%z") then
      options.fail("mill.table: the path must be a string, not %s", options.show_path(path))
   end
   local checked = options.check("mill.table", SCHEMA, given)
   local shape = shapes.check(checked)
   checked.key = shape.key -- with a key, a format refuses a file that lacks one of the columns
   checked.format = checked.format or FORMAT_OF[path:match("%.(%w+)$") or ""]
   if not checked.format then
      options.fail('mill.table: needs format = "csv" or "json" to read %s',
         options.show(path))
   end
   formats.check("mill.table", checked, true)
   encodings.check("mill.table", checked.encoding)
   return { path = path, options = checked, shape = shape }
end

local function of_query(place, given, is_test)
   local settings, checked = query.check(place, given)
   if is_test and not checked.sample then
      options.fail('mill.table: tests use no database; name a file with rows: sample = "rows.json"')
   elseif is_test then
      local of_sample = {}
      for name in pairs(shapes.OPTIONS) do of_sample[name] = checked[name] end
      return of_file(checked.sample, of_sample)
   end
   return {
      path = "the query", settings = settings, options = { format = "json" },
      shape = shapes.check(checked, true), lacks_refresh = given.refresh == nil,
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
   t.label = ("mill.table at %s"):format(caller.line())
   t.corrects, t.may_be_empty, t.number = given.corrects, given.may_be_empty, #tables + 1
   tables[t.number] = t
   local made = handle_type(#tables - 1)
   planned[made] = t
   return made
end

--- The table of the plan that a value is.
---@param value any
---@return table?
function M.planned_of(value) return planned[value or false] end

--- Whether an edit of a table of the plan corrects the changing rows that have read it.
---@param t table
---@param job table
---@return boolean
function M.corrects(t, job)
   if t.corrects == nil then return editions.silences("corrected_rows", job) end
   return t.corrects
end

--- What tells a table of the plan from others in a lineage.
---@param t table
---@return string
function M.name(t)
   return ("%s %s"):format(t.settings and t.settings.query or t.path, shapes.text(t.shape))
end

--- @return integer the number of the table that a value is, from 1; 0 for any other value
function M.number_of(value)
   return ffi.istype(handle_type, value) and value.tidemill_index_ + 1 or 0
end

--- The tables as plain values, for C.
---@param spelled table list of names of fields in the script
---@param tested table? those that it tests for nil (compile/presence.lua)
function M.describe(tables, spelled, tested)
   local list = {}
   for i, t in ipairs(tables) do
      if t.is_followed and t.lacks_refresh then t.settings.refresh = FOLLOWED_REFRESH_MS end
      list[i] = formats.describe(t.options, {
         path = t.path, shape = t.shape, label = t.label, encoding = t.options.encoding,
         settings = t.settings, beside = t.beside, is_followed = t.is_followed,
         may_be_empty = t.may_be_empty,
      }, { reads = shapes.columns(t.shape), spelled = spelled, tested = tested, label = t.label })
   end
   return list
end

return M
