--- debezium: makes pairs of change events, and keeps the latest of each key.
local latest = require "tidemill.operators.changes.latest"
local options = require "tidemill.api.options"
local records = require "tidemill.values.records"
local rooms = require "tidemill.api.rooms"
local snapshot_marks = require "tidemill.operators.changes.snapshot_marks"
local stages = require "tidemill.api.stages"
local step_names = require "tidemill.api.step_names"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local type, error, rawequal, null = type, error, rawequal, values.null

local M = {}

local OPTIONS = rooms.options("Stream", "debezium")

local OF_TRANSACTION = {
   status = true, id = true, ts_ms = true, event_count = true, data_collections = true,
}

---@param key any
---@return string[] names
local function check_key(key)
   local names = type(key) == "table" and key or { key }
   for i = 1, math.max(#names, 1) do
      if type(names[i]) ~= "string" or names[i] == "" then
         options.fail('debezium: key must name the primary key, as in key = "id" or key = '
            .. '{ "order_id", "line" }, not %s', options.show(key))
      end
   end
   return names
end

---@param v any
---@return boolean
local function has_fields(v) return views.is_view(v) or type(v) == "table" and v ~= null end

---@param v any
---@return boolean
local function is_there(v) return type(v) ~= "nil" and not rawequal(v, null) end

--- Add a key's columns from the i-th on. With a loop, LuaJIT would give up the trace of the events.
---@param key any[]
---@param row table
---@param names string[]
---@param i integer
---@return boolean whether the row has them
local function add_columns(key, row, names, i)
   if not names[i] then return true end
   key[i] = row[names[i]]
   return is_there(key[i]) and add_columns(key, row, names, i + 1)
end

--- Makes the function that reads a row's key. It returns nil if the row or a column is missing.
---@param names string[]
---@return fun(row: any): any
local function key_reader(names)
   local first = names[1]
   if #names == 1 then
      return function(row)
         if not has_fields(row) then return nil end
         local key = row[first]
         if key ~= null then return key end
      end
   end
   local second = names[2]
   return function(row)
      if not has_fields(row) then return nil end
      local key = { row[first], row[second] }
      local is_whole = is_there(key[1]) and is_there(key[2]) and add_columns(key, row, names, 3)
      return is_whole and key or nil
   end
end

--- Whether two results of key_reader are equal.
---@param a any
---@param b any
---@param count integer of the key's columns
---@return boolean
local function is_same_key(a, b, count)
   if count == 1 then return a == b end
   for i = 3, count do
      if a[i] ~= b[i] then return false end
   end
   return a[1] == b[1] and a[2] == b[2]
end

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

--- Says why an event has no key.
---@param event table
---@param names string[]
local function refuse_event(event, names)
   local key = table.concat(names, ", ")
   if event.op == "t" then
      error("the table was truncated, which debezium cannot follow, so its rows stay; delete rows "
         .. "instead, or start over with a new snapshot", 0)
   elseif type(event.after) == "string" then
      error("`after` is a string, as MongoDB's connector writes it; decode it with map, and write "
         .. "key_by(...):latest()", 0)
   elseif has_fields(event.after) then
      error(("`after` lacks the key %s; name the primary key, and choose one of several tables "
         .. "with the option table"):format(key), 0)
   end
   error(("`before` lacks the key %s, so the row to delete is unknown; name the primary key, or "
      .. "give the table REPLICA IDENTITY FULL"):format(key), 0)
end

--- The change event in a message, which may be an envelope with a schema; nil if it has none.
---@param message any
---@return table? event
local function event_of(message)
   if not has_fields(message) then
      if is_there(message) then refuse_value(message) end
      return nil
   end
   if message.op ~= nil then return message end
   local event = message.payload
   if not has_fields(event) then event = message end
   if event.op ~= nil or has_fields(event.after) or has_fields(event.before) then return event end
   if not is_notice(event) then refuse_value(event) end
end

---@param event table
---@return any name
local function table_of(event)
   local source = event.source
   local name = has_fields(source) and source.table
   if not name then error("the event has no `source.table`; leave the option table out", 0) end
   return name
end

--- Makes the function that emits the keys of a change event: with the event, or with a null.
---@param names string[]
---@param only string? the table
---@return fun(message: any, emit: function)
local function make_reader(names, only)
   local key_of, count = key_reader(names), #names
   return function(message, emit)
      local event = event_of(message)
      if not event or event.op == "m" or only and table_of(event) ~= only then return end
      local after = event.after
      local old, new = key_of(event.before), key_of(after)
      if new == nil and (old == nil or is_there(after)) then refuse_event(event, names) end
      if old ~= nil and (new == nil or not is_same_key(old, new, count)) then emit(old, null) end
      if new ~= nil then emit(new, event) end
   end
end

--- For join_latest: tidemill.History. A row of a snapshot may have a time long after its deletion.
local HISTORY = {
   events = function(node) return node.input end, row = "V and V.after", field = "after",
   is_snapshot = 'type(V) ~= "nil" and V.op == "r"', remembers_ms = 24 * 3600 * 1000,
}

--- The method of streams.
---@param stream table
---@param given table
---@return table stream
function M.method(stream, given)
   local checked = options.check("debezium", OPTIONS, given)
   local names = check_key(checked.key)
   local read = make_reader(names, checked.table)
   if stream.node.changes then
      options.fail("debezium: needs change events, and %s gives rows that change. Put updates() "
         .. "before it", stream.node.changes.from)
   end
   if stream.node.keyed then
      stream = stream:values()
      step_names.precede(stream.node, "debezium", "values")
   end
   local pairs_of = stream:flat_map_to_pair(read)
   step_names.precede(pairs_of.node, "debezium", "flat_map_to_pair of debezium")
   pairs_of.node.ignores_nulls = true
   return stages.add(pairs_of, "latest", "debezium", function()
      local node = latest.node(pairs_of.node)
      node.skips_repeats, node.reads_envelopes, node.has_snapshot = true, true, true
      node.key_columns, node.only_table = table.concat(names, ", "), checked.table
      node.history = HISTORY
      snapshot_marks.watch(pairs_of.node, node)
      return node
   end)
end

return M
