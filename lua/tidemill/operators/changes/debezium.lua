--- debezium: makes pairs of change events, and keeps the latest of each key.
local latest = require "tidemill.operators.changes.latest"
local options = require "tidemill.api.options"
local records = require "tidemill.values.records"
local rooms = require "tidemill.api.rooms"
local stages = require "tidemill.api.stages"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local type, error, null = type, error, values.null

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

---@param v any
---@return boolean
local function has_fields(v) return views.is_view(v) or type(v) == "table" and v ~= null end

--- Makes the function that reads a row's key. It returns nil if a column is missing.
---@param names string[]
---@return fun(row: table): any
local function key_reader(names)
   local first = names[1]
   if #names == 1 then
      return function(row)
         local key = row[first]
         if key ~= null then return key end
      end
   end
   return function(row)
      local key = {}
      for i = 1, #names do
         key[i] = row[names[i]]
         if key[i] == nil or key[i] == null then return nil end
      end
      return key
   end
end

--- Says why an event has no row to take.
---@param op any
---@param names string[]
local function refuse(op, names)
   if op == "t" then
      error("the table was truncated, which debezium cannot follow; delete its rows instead, or "
         .. "start over with a new snapshot", 0)
   end
   error(("this is no change event of Debezium with the key %s in `after` or `before`")
      :format(table.concat(names, ", ")), 0)
end

--- The event in an envelope with a schema. A tombstone has no payload, and no other field.
---@param envelope table
---@param names string[]
---@return any
local function payload_of(envelope, names)
   local payload = envelope.payload
   if has_fields(payload) then return payload end
   for _, name in ipairs(records.fields(envelope)) do
      if name ~= "schema" and name ~= "payload" then refuse(nil, names) end
   end
end

--- Makes the function that emits the pairs of a change event.
---@param names string[]
---@param only string? the table
---@return fun(event: any, emit: function)
local function make_reader(names, only)
   local key_of = key_reader(names)
   local function emit_rows(event, emit)
      local before, after = event.before, event.after
      local old, new = has_fields(before) and key_of(before), has_fields(after) and key_of(after)
      if has_fields(after) and new == nil then refuse(nil, names) end
      -- The events of one key keep their order, so a key that stays is withdrawn and given again.
      if old ~= nil and (has_fields(before) and (#names > 1 or old ~= new)) then emit(old, null) end
      if has_fields(after) then
         emit(new, after)
      elseif not has_fields(before) or old == nil then
         refuse(event.op, names)
      end
   end
   return function(event, emit)
      if not has_fields(event) then
         if event ~= nil then refuse(nil, names) end
         return
      end
      if event.op == nil and event.after == nil and event.before == nil then
         event = payload_of(event, names)
      end
      if not has_fields(event) or event.op == "m" then return end
      if only and not (has_fields(event.source) and event.source.table == only) then return end
      emit_rows(event, emit)
   end
end

--- Tombstones that are written as lines of `null` are no records. The sources skip them.
---@param node table
local function skip_nulls(node)
   if node.source then node.skips_nulls = true end
   for _, input in ipairs(not node.stage and (node.inputs or { node.input }) or {}) do
      skip_nulls(input)
   end
   if node.chooses then skip_nulls(node.input) end
end

--- The method of streams.
---@param stream table
---@param given table
---@return table stream
function M.method(stream, given)
   local checked = options.check("debezium", OPTIONS, given)
   local read = make_reader(check_key(checked.key), checked.table)
   if stream.node.changes then
      options.fail("debezium: needs change events, and %s gives rows that change. Put updates() "
         .. "before it", stream.node.changes.from)
   end
   skip_nulls(stream.node)
   local pairs_of = (stream.node.keyed and stream:values() or stream):flat_map_to_pair(read)
   pairs_of.node.part_of = "debezium"
   return stages.add(pairs_of, "latest", "debezium", function()
      local node = latest.node(pairs_of.node)
      node.skips_repeats = true
      return node
   end)
end

return M
