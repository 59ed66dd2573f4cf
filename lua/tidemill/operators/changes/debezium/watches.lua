--- What `debezium` warns of. The loop shows it each message for as long as a question is open: does
--- the table occur, and the key? Are there values to convert? Is a 0 taken for a condition?
local doubts = require "tidemill.api.doubts"
local events = require "tidemill.operators.changes.debezium.events"
local field_names = require "tidemill.api.field_names"
local inputs = require "tidemill.api.inputs"
local schemas = require "tidemill.operators.changes.debezium.schemas"
local summary = require "tidemill.analysis.summary"
local unseen = require "tidemill.api.unseen"

local step_of = events.step_of

local M = {}

-- A table may come long after the others, so its absence is never reported at once, and a snapshot
-- of other tables does not count towards the report after a minute.
local MISSES_MAX, MISSES_IN_SNAPSHOT = 1000, 7
local TABLES_SHOWN, COLUMNS_SHOWN = 100, 5
local IN_SNAPSHOT = { ["true"] = true, first = true, first_in_data_collection = true,
   last_in_data_collection = true }

--- The watch for the option `table`; nil without it.
---@param node table
---@return tidemill.Watch?
function M.of_table(node)
   return node.only_table and unseen.name { step = step_of(node), name = node.only_table,
      kind = "table", holder = "event", effect = "so it has no rows" }
end

---@param field tidemill.ReadField
---@param is_condition boolean whether the function's result is one
---@return boolean?
local function is_flag(field, is_condition)
   return not field.is_computed_with and (field.is_flag or is_condition and field.is_returned)
end

---@param flags table<string, string>
---@param node table
---@param f any
---@param is_condition boolean
local function add_flags(flags, node, f, is_condition)
   if type(f) ~= "function" then return end
   local only = field_names.only(f)
   if only and is_condition then flags[only] = flags[only] or node.line end
   for n = 1, field_names.of(f)[1] and 0 or 2 do
      for _, field in ipairs((summary.of(f):fields_read(n))) do
         local name = field.path[#field.path]
         if is_flag(field, is_condition) then flags[name] = flags[name] or node.line end
      end
   end
end

--- The fields that the steps after a table use only as conditions, with the first line that does.
--- For an id, the script asks whether it is there.
---@param table_node table
---@return table<string, string>
function M.flags_after(table_node)
   local flags = {}
   for _, node in ipairs(table_node.job.nodes) do
      if node ~= table_node and select(2, inputs.up_to(node))[table_node] then
         add_flags(flags, node, node.fn, node.kind == "filter")
         for _, part in ipairs(node.parts or {}) do
            add_flags(flags, node, part.fn, part.kind == "count")
         end
      end
   end
   for name in pairs(flags) do
      if name == "id" or name:find("_id$") or name:find("%lId$") then flags[name] = nil end
   end
   return flags
end

---@class tidemill.DebeziumWatch
---@field is_open boolean
---@field look fun(message: any)
---@field node table
---@field table tidemill.Watch? nil once it has occurred, like the keys
---@field keys table<string, tidemill.Watch>
---@field misses integer
---@field others table the tables that have occurred instead: a list, and a set
---@field flags {name: string, line: string}[] those that have been only 1 or null so far
---@field doubts_types boolean?

---@param watch tidemill.DebeziumWatch
---@param source table
local function add_other(watch, source)
   local is_qualified = watch.node.only_table:find(".", 1, true)
   local before = is_qualified and (source.schema or source.db)
   local name = (type(before) == "string" and before .. "." or "") .. tostring(source.table)
   local others = watch.others
   if not others[name] and #others < TABLES_SHOWN then
      others[#others + 1], others[name] = name, true
   end
end

---@param watch tidemill.DebeziumWatch
---@param source table
local function miss_table(watch, source)
   if watch.misses == MISSES_MAX then return end
   add_other(watch, source)
   if watch.misses < MISSES_IN_SNAPSHOT or not IN_SNAPSHOT[source.snapshot] then
      watch.misses = watch.misses + 1
      watch.table:missed(watch.others)
   end
end

---@param watch tidemill.DebeziumWatch
---@param row table
local function see_keys(watch, row)
   for name, key in pairs(watch.keys) do
      key:see(row)
      if not key.is_open then watch.keys[name] = nil end
   end
end

---@param node table
---@param columns tidemill.ConnectColumns
local function say_types(node, columns)
   local parts = {}
   for _, name in ipairs(columns.names) do
      if columns.types[name] and #parts < COLUMNS_SHOWN then
         parts[#parts + 1] = ("%q has %s"):format(name, columns.types[name].what)
      end
   end
   doubts.say("types of " .. step_of(node), ("%s: by the events' schema, %s. To get dates and "
      .. "decimals as job:postgres gives them, whatever the connector's decimal.handling.mode and "
      .. "time.precision.mode, write schema = true. To keep the values, write schema = false")
      :format(step_of(node), table.concat(parts, ", ")))
end

---@param watch tidemill.DebeziumWatch
---@param message table
---@param row table
---@param i integer
local function see_flags(watch, message, row, i)
   local flag = watch.flags[i]
   if not flag then return end
   see_flags(watch, message, row, i + 1) -- a loop would end the trace of the events
   local value = row[flag.name]
   if value == 1 or not events.is_there(value) then return end
   table.remove(watch.flags, i)
   local columns = watch.node.converts and schemas.columns_of(message)
   if value ~= 0 or columns and columns.types[flag.name] then return end
   local code = flag.name:find("^[%a_][%w_]*$") and "row." .. flag.name
      or ("row[%q]"):format(flag.name)
   doubts.say("condition " .. flag.line .. flag.name, ("%s: the column %q has the number 0, as "
      .. "MySQL sends a boolean, and %s uses it as a condition, where 0 counts as true. Write %s "
      .. "== 1; or to ask whether it is there, %s ~= nil"):format(step_of(watch.node), flag.name,
      flag.line, code, code))
end

---@param watch tidemill.DebeziumWatch
---@param event table
---@return boolean is_chosen
local function see_table(watch, event)
   local is_chosen = events.is_of_table(event, watch.node.choice)
   if watch.table and is_chosen then
      watch.table:found()
      watch.table = nil
   elseif watch.table then
      miss_table(watch, event.source)
   end
   return is_chosen
end

---@param watch tidemill.DebeziumWatch
---@param message any
local function look(watch, message)
   local event, node = events.of(message), watch.node
   if not event or event.op == "m" then return end
   if node.choice and not see_table(watch, event) then return end
   local row = event.after
   if not events.has_fields(row) then return end
   if next(watch.keys) then see_keys(watch, row) end
   see_flags(watch, message, row, 1)
   if not watch.doubts_types then return end
   local columns = schemas.columns_of(message)
   if columns then say_types(node, columns) end
   watch.doubts_types = not columns and events.has_fields(message.schema)
end

--- Makes {watch = {is_open =, look =}}.
---@param _ table the linker
---@param node table of the table
---@return table made
function M.make(_, node)
   local watch = { is_open = true, node = node, table = M.of_table(node), keys = {}, misses = 0,
      others = {}, flags = {}, doubts_types = node.converts == nil }
   for _, name in ipairs(node.key_names) do
      watch.keys[name] = not name:find("^source%.") and unseen.name { step = step_of(node),
         name = name, holder = "row", effect = "so all events are dead letters" } or nil
   end
   for name, line in pairs(M.flags_after(node)) do
      table.insert(watch.flags, { name = name, line = line })
   end
   function watch.look(message)
      pcall(look, watch, message) -- the reader reports what is not an event
      watch.is_open = watch.table ~= nil or watch.doubts_types or watch.flags[1] ~= nil
         or next(watch.keys) ~= nil
   end
   return { watch = watch }
end

return M
