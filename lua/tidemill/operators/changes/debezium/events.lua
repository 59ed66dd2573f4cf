--- The parts of Debezium's messages: the change event in an envelope, and the table that it is of.
local abi = require "tidemill.abi"
local records = require "tidemill.values.records"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C
local type, error, rawequal, null, is_view = type, error, rawequal, values.null, views.is_view

ffi.cdef [[
struct mill_connect_tables *mill_connect_tables_create(void);
void mill_connect_tables_destroy(struct mill_connect_tables *t);
double mill_connect_table_id(struct mill_connect_tables *t, const char *source, size_t size);
]]

local M = {}

local TEXT_MAX = 16 * 2 ^ 20
local KNOWN_MAX = 100000 -- tables; then they are learned again
local PARTIAL = "\255" -- LATEST_PARTIAL
local NAME_PARTS = { "name", "db", "keyspace", "schema", "table" } -- as in connect_tables.c

local OF_TRANSACTION = {
   status = true, id = true, ts_ms = true, event_count = true, data_collections = true,
}

---@param v any
---@return boolean
local function has_fields(v) return is_view(v) or type(v) == "table" and v ~= null end

---@param v any
---@return boolean
local function is_there(v) return type(v) ~= "nil" and not rawequal(v, null) end

M.has_fields, M.is_there = has_fields, is_there

--- How messages name a table's node.
---@param node table
---@return string
function M.step_of(node) return "debezium at " .. node.line end

--- Whether a message is about no row: a tombstone with a schema, a heartbeat, the bounds of a
--- transaction, or a change of the schema.
---@param message table
---@return boolean
local function is_notice(message)
   local status = message.status
   if status == "BEGIN" or status == "END" then
      for _, name in ipairs(records.fields(message)) do
         if not OF_TRANSACTION[name] then return false end
      end
      return true
   end
   if has_fields(message.source) and is_there(message.tableChanges) then return true end
   for _, name in ipairs(records.fields(message)) do
      if name ~= "ts_ms" and name ~= "schema" and is_there(message[name]) then return false end
   end
   return true
end

--- Says why a value is not a change event.
---@param value any
local function refuse_value(value)
   if type(value) == "string" then
      error('a string is not a change event of Debezium; give the source format = "json"', 0)
   end
   error("this is not a change event of Debezium: it has no `op`, `before` or `after`. For plain "
      .. "rows, such as those of ExtractNewRecordState, write key_by(...):latest()", 0)
end

local read_payload = views.reader()

--- The change event in a message, which may be an envelope with a schema; nil if it has none.
---@param message any
---@return table? event
function M.of(message)
   if not has_fields(message) then
      if is_there(message) then refuse_value(message) end
      return nil
   end
   if message.op ~= nil then return message end
   local event = message.payload
   if not has_fields(event) then
      event = message
   elseif is_view(event) and ffi.istype(views.view, message) then
      -- With a search for each field, the loop would have more values than LuaJIT can compile.
      event = read_payload(views.text_of(event))
   end
   if event.op ~= nil or has_fields(event.after) or has_fields(event.before) then return event end
   if not is_notice(event) then refuse_value(event) end
end

local json = abi.new_buffer(TEXT_MAX)

--- The JSON text of a record. That of a Lua table is valid until the next call.
---@param record any one that has fields
---@return ffi.cdata* pointer, integer bytes
function M.text_of(record)
   if type(record) == "cdata" then
      local text, size = views.text_of(record)
      return text, size
   end
   C.mill_buffer_clear(json)
   values.json(json, record, 1)
   if C.mill_buffer_failed(json) then error("the event is larger than 16 MiB", 0) end
   return C.mill_buffer_data(json), tonumber(C.mill_buffer_size(json)) --[[@as integer]]
end

---@param source table
---@return string? name
local function name_of(source)
   local name
   for _, field in ipairs(NAME_PARTS) do
      local part = source[field]
      if type(part) == "string" and part ~= "" then name = name and name .. "." .. part or part end
   end
   return name
end

local tables = ffi.gc(C.mill_connect_tables_create(), C.mill_connect_tables_destroy)
local known, known_count = {}, 0

--- What is known of a table. For each tidemill.TableChoice, it also has whether it is chosen.
---@class tidemill.DebeziumTable
---@field name string? with all its parts, such as "server.shop.public.orders"
---@field keys table the own keys of its versions: of a whole event, and of a partial one

---@param name string?
---@return tidemill.DebeziumTable
local function new_table(name) return { name = name, keys = { name, (name or "") .. PARTIAL } } end

M.NO_TABLE = new_table(nil)

---@param id number|string
---@param source table
---@return tidemill.DebeziumTable
local function learn(id, source)
   if known_count == KNOWN_MAX then known, known_count = {}, 0 end
   known[id], known_count = new_table(name_of(source)), known_count + 1
   return known[id]
end

---@param source table a view
---@return tidemill.DebeziumTable
---@return ffi.cdata* text, integer bytes of the source
local function table_of_view(source)
   local text, size = views.text_of(source)
   local id = C.mill_connect_table_id(tables, text, size)
   return known[id] or learn(id, source), text, size
end

--- The table of an event, and the JSON of its `source`. A Lua table is encoded only with an `lsn`.
---@param source any
---@return tidemill.DebeziumTable
---@return ffi.cdata*|string|nil text, integer bytes
function M.table_of(source)
   if is_view(source) then
      local found, text, size = table_of_view(source)
      return found, text, size
   end
   if not has_fields(source) then return M.NO_TABLE, nil, 0 end
   local name, text = name_of(source), source.lsn and records.json.encode(source)
   return name and (known[name] or learn(name, source)) or M.NO_TABLE, text, text and #text or 0
end

--- The option `table`. For each table's name that it may end with: true if that is all of it, or
--- else what comes before.
---@alias tidemill.TableChoice table<string, string|true>

---@param given string
---@return tidemill.TableChoice
function M.choice_of(given)
   local choice, bare = {}, given:gsub('["`]', "")
   for before, after in bare:gmatch("()%.()") do
      choice[bare:sub(after)] = bare:sub(1, before - 1)
   end
   choice[bare], choice[given] = true, true
   return choice
end

---@param a any
---@param b any
---@return string?
local function dotted(a, b)
   return type(a) == "string" and type(b) == "string" and a .. "." .. b or nil
end

--- Whether an event's `source` is of the chosen table. What comes before the table's name may be
--- its schema, its database or both, also after the server's name, as in a topic.
---@param source table
---@param before string|true|nil the choice's entry for source.table
---@return boolean
function M.is_chosen(source, before)
   if type(before) ~= "string" then return before == true end
   local db, schema = source.db or source.keyspace, source.schema
   if before == db or before == schema then return true end
   local both, server = dotted(db, schema), source.name
   return before == both or before == dotted(server, db) or before == dotted(server, schema)
      or before == dotted(server, both)
end

---@param source any
---@param choice tidemill.TableChoice
---@return boolean
local function decide(source, choice)
   local name = has_fields(source) and source.table
   if not name then error("the event has no `source.table`; leave the option table out", 0) end
   return (M.is_chosen(source, choice[name]))
end

--- Like is_chosen, but it raises an error if the event names no table.
---@param event table
---@param choice tidemill.TableChoice
---@return boolean
function M.is_of_table(event, choice)
   local source = event.source
   if not is_view(source) then return (decide(source, choice)) end
   local found = table_of_view(source)
   local is_chosen = found[choice]
   if is_chosen ~= nil then return is_chosen end
   found[choice] = decide(source, choice)
   return found[choice]
end

return M
