--- debezium: makes pairs of change events, and keeps the latest of each key.
local days = require "tidemill.operators.changes.debezium.days"
local events = require "tidemill.operators.changes.debezium.events"
local latest = require "tidemill.operators.changes.latest"
local losses = require "tidemill.operators.changes.debezium.losses"
local options = require "tidemill.api.options"
local placeholders = require "tidemill.operators.changes.debezium.placeholders"
local rooms = require "tidemill.api.rooms"
local schemas = require "tidemill.operators.changes.debezium.schemas"
local snapshot_marks = require "tidemill.operators.changes.snapshot_marks"
local stages = require "tidemill.api.stages"
local step_names = require "tidemill.api.step_names"
local values = require "tidemill.values.values"
local versions = require "tidemill.operators.changes.debezium.versions"
local watches = require "tidemill.operators.changes.debezium.watches"

local type, error, null = type, error, values.null
local has_fields, is_there = events.has_fields, events.is_there
local is_of_table, columns_of, convert = events.is_of_table, schemas.columns_of, schemas.convert

local M = {}

local OPTIONS = rooms.options("Stream", "debezium")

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

--- Whether a key has a field of `source`, such as "source.db".
---@param names string[]
---@return boolean
local function has_source_key(names)
   for _, name in ipairs(names) do
      if name:find("^source%.") then return true end
   end
   return false
end

--- Like add_columns, for a key with such fields.
---@param key any[]
---@param row table
---@param source any
---@param names string[]
---@param i integer
---@return boolean
local function add_parts(key, row, source, names, i)
   if not names[i] then return true end
   key[i] = row[names[i]]
   if not is_there(key[i]) and has_fields(source) and names[i]:sub(1, 7) == "source." then
      key[i] = source[names[i]:sub(8)]
   end
   return is_there(key[i]) and add_parts(key, row, source, names, i + 1)
end

--- Makes the function that reads a row's key. It returns nil if the row or a column is missing.
---@param names string[]
---@return fun(row: any, event: table): any
local function key_reader(names)
   if has_source_key(names) then
      return function(row, event)
         local key = {}
         local is_whole = has_fields(row) and add_parts(key, row, event.source, names, 1)
         if not is_whole then return nil end
         if names[2] then return key end
         return key[1]
      end
   end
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

---@param columns tidemill.ConnectColumns
---@param names string[]
---@param i integer
---@return boolean
local function converts_key(columns, names, i)
   if not names[i] then return false end
   return columns.types[names[i]] ~= nil or converts_key(columns, names, i + 1)
end

--- An event with the values that its schema means. Only the key is read from `before`.
---@param message table
---@param event table
---@param names string[]
---@param finds_placeholder boolean? whether a value that is not of its type may be one
---@return table event
local function converted(message, event, names, finds_placeholder)
   local columns = columns_of(message)
   if not columns then return event end
   local before, after, misfit = event.before, convert(event.after, columns)
   local renamed = misfit and finds_placeholder and columns.types[misfit] == schemas.JSON
      and placeholders.rename_found(event, misfit)
   if renamed then after, misfit = convert(renamed.after, columns) end
   if misfit then
      error(("the column %q should have %s, as the event's schema says. To leave all values as "
         .. "they come, write schema = false"):format(misfit, columns.types[misfit].what), 0)
   end
   if converts_key(columns, names, 1) then before = convert(before, columns) end
   return { op = event.op, source = event.source, before = before, after = after }
end

--- Makes the function that emits the keys of a change event, each with an event whose `after` is
--- the key's row.
---@param names string[]
---@param choice tidemill.TableChoice?
---@param converts boolean?
---@param forms string? of the user's own placeholder
---@return fun(message: any, emit: function)
local function make_reader(names, choice, converts, forms)
   local key_of, count = key_reader(names), #names
   local event_of = forms and placeholders.renamer(forms) or events.of
   return function(message, emit)
      local event = event_of(message)
      if not event or event.op == "m" or choice and not is_of_table(event, choice) then return end
      if converts then event = converted(message, event, names, not forms) end
      local after = event.after
      local old, new = key_of(event.before, event), key_of(after, event)
      if new == nil and (old == nil or is_there(after)) then refuse_event(event, names) end
      if new == nil then
         emit(old, event)
         return
      end
      if old ~= nil and not is_same_key(old, new, count) then
         emit(old, { op = "d", source = event.source, before = event.before })
      end
      emit(new, event)
   end
end

--- The key and the row of a message. The options say all that the reader's code would.
---@param t table compile/lineage.lua
---@param node table
---@param row table of the messages
---@return table parts
local function lineage(t, node, row)
   local converts = t.terms.constant(node.converts == true)
   local columns = t.terms.constant(table.concat(node.key_names, ", "))
   t:rule("table", node.only_table)
   t:rule("placeholder", node.own_placeholder)
   return { key = t.result("columns", columns, converts, row.value),
      value = t.result("after", converts, row.value) }
end

--- For join_latest: tidemill.History. A row of a snapshot may have a time long after its deletion.
---@param node table
---@return tidemill.History
local function history_of(node)
   return {
      events = function() return node.input end, remembers_ms = 24 * 3600 * 1000,
      lineage = function(t, row) return lineage(t, node, row) end,
      is_snapshot = 'V.op == "r"',
      row = function(w, is_direct)
         local row_of = w:made("row" .. node.id, node, versions.make, "row_of")
         return ("%s(V, %s)"):format(row_of, is_direct)
      end,
      is_partial = function(w)
         return w:made("partial" .. node.id, node, losses.make, "is_partial") .. "(V)"
      end,
      lacking = versions.finder(node), fill = versions.filler(node), fills_first = node.converts,
   }
end

--- Write the code that looks at each message, before the reader.
---@param w table
---@param node table
local function write_looks(w, node)
   w:add("%s(%s)", w:made("marks" .. node.id, node, snapshot_marks.make, "note"), w.value)
   local watch = w:made("watch" .. node.id, node, watches.make, "watch")
   w:add("if %s.is_open then %s.look(%s) end", watch, watch, w.value)
end

--- The method of streams.
---@param stream table
---@param given table
---@return table stream
function M.method(stream, given)
   local checked = options.check("debezium", OPTIONS, given)
   local names = check_key(checked.key)
   local choice = checked.table and events.choice_of(checked.table)
   local own = checked.placeholder ~= placeholders.DEFAULT and checked.placeholder or nil
   local read = make_reader(names, choice, checked.schema, own and placeholders.forms_of(own))
   if stream.node.changes then
      options.fail("debezium: needs change events, and %s gives rows that change. Put updates() "
         .. "before it", stream.node.changes.from)
   end
   if stream.node.keyed then
      stream = stream:values()
      step_names.precede(stream.node, "debezium", "values")
   end
   if checked.schema then days.attach(stream.node) end
   local pairs_of = stream:flat_map_to_pair(read)
   step_names.precede(pairs_of.node, "debezium", "flat_map_to_pair of debezium")
   pairs_of.node.ignores_nulls, pairs_of.node.keeps_lineage = true, true
   pairs_of.node.reads_schemas = checked.schema ~= false and (checked.schema or "to warn")
   return stages.add(pairs_of, "latest", "debezium", function()
      local node = latest.node(pairs_of.node)
      node.skips_repeats, node.reads_envelopes, node.has_snapshot = true, true, true
      node.key_names, node.has_source_key = names, has_source_key(names)
      node.only_table, node.choice = checked.table, choice
      node.converts, node.is_one_table = checked.schema, checked.one_table
      node.placeholder, node.own_placeholder = checked.placeholder, own
      node.history = history_of(node)
      function pairs_of.node.write_first(w) write_looks(w, node) end
      return node
   end)
end

return M
