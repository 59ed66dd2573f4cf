--- The stage that puts the versions of each row of a table in time order, for join_latest
--- (table_versions.lua). It is a map_with_state by the table's key, and gets two kinds of records:
---
---     {time, rank, place, flags}            from open_version: the row's earlier version ends
---     {time, rank, key, value, id, lacks}   from the last step: one result of the new version
---
--- So a version that is a delete, that a filter drops, or for which a function fails, only ends the
--- earlier one. The stage remembers the keys of a row's results, and calls no step twice. It emits
--- (key, value) and (key, null); if rows may share a key, (key, {id, value}) and (key, {id}).
--- If an event may lack columns, and no step comes after it, the stage also keeps the `last` value.
---
--- Timers only free state, so they may fire after the join has passed their time. With a ttl, a
--- value therefore tells the join when it expires (engine/operators/state/latest.h).
local abi = require "tidemill.abi"
local panes = require "tidemill.api.stages.panes"
local records = require "tidemill.values.records"
local stages = require "tidemill.api.stages"
local values = require "tidemill.values.values"

local ffi, C = abi.ffi, abi.C
local type, error, max, null = type, error, math.max, values.null

ffi.cdef [[void mill_latest_place(struct mill_shuffle *s, uint32_t origin, char *hex);]]

local M = {}

local PLACE_BYTES = 48 -- LATEST_PLACE_BYTES
local NEW_LACKS = "join_latest reads the input of its table, not its state, so the rows that the "
   .. "table has now match no event until they change. Send them to the input again"
local EXPIRING = "\0ttl"

--- Whether a version is older than the one that its row has.
---@param version table
---@param row table
---@param remembers_ms number
---@return boolean
local function is_outdated(version, row, remembers_ms)
   if version.rank then return row.rank ~= nil and version.rank < row.rank end
   local is_read_earlier = row.place ~= nil and version.place ~= nil and version.place < row.place
   if version.is_snapshot and is_read_earlier and version.time - row.time <= remembers_ms then
      return true -- it was read before a change that has an earlier time
   end
   return version.time < row.time and not (row.is_snapshot and not is_read_earlier)
end

---@param k any
---@param row table
---@param emit function
local function withdraw(k, row, emit)
   if not (row.is_there or row.keys) then row.last = nil end -- the version before was a delete
   if row.is_there then emit(k, null) end
   for i = 1, row.keys and #row.keys or 0 do emit(row.keys[i], { row.id }) end
   row.is_there, row.keys, row.id = nil, nil, nil
end

---@param k any
---@param result table
---@param row table
---@param emit function
---@param fill function? of the history
local function add_result(k, result, row, emit, fill)
   if fill then fill(k, result.value, result.lacks, row.last, row.is_partial) end
   row.last, row.is_partial = fill and result.value, nil
   if not result.id then
      row.is_there = true
      emit(k, result.value)
      return
   end
   row.id, row.keys = row.id or result.id, row.keys or {}
   row.keys[#row.keys + 1] = result.key
   emit(result.key, { row.id, result.value })
end

--- A result counts only if its version is the row's present one. A retry may bring an older one.
---@param k any
---@param record table
---@param row table
---@param emit function
---@param remembers_ms number
---@param fill function? of the history
local function take(k, record, row, emit, remembers_ms, fill)
   if type(record.value) ~= "nil" then
      local is_current = not row.skips and record.time == row.time and record.rank == row.rank
      if is_current then add_result(k, record, row, emit, fill) end
      return
   end
   local is_old = row.time and is_outdated(record, row, remembers_ms)
   row.skips = is_old and record.time == row.time or nil
   if is_old then return end
   withdraw(k, row, emit)
   if fill and record.is_delete then fill(k, nil, nil, row.last, record.is_partial) end
   row.time, row.rank, row.place = record.time, record.rank, record.place
   row.is_snapshot, row.is_partial = record.is_snapshot, record.is_partial
end

---@param ttl number?
---@param remembers_ms number
---@param fill function?
---@return function f of map_with_state
local function make_function(ttl, remembers_ms, fill)
   return function(k, record, state, emit)
      local row = state:get() or {}
      if state.woke_at then
         withdraw(k, row, emit)
         state:remove()
         return
      end
      take(k, record, row, emit, remembers_ms, fill)
      if not row.time then return end
      state:update(row)
      if ttl then
         state:wake_at(max(row.time + ttl + 1, state.time))
      else
         state:wake_at(not (row.is_there or row.keys) and state.time + remembers_ms or nil)
      end
   end
end

--- Makes the functions that give records to the stage. A late one counts from the watermark on, so
--- the stages after it get none.
---@param linker table
---@param node table of the stage
---@return table made
local function make_puts(linker, node)
   local s, key, bytes = linker:shuffle_of(node), abi.new_buffer(2 ^ 16), linker.value
   local limits = linker:table(linker.plan.stage_of[node]).pointer
   local prefix, place = node.number and node.number .. " ", ffi.new("char[?]", PLACE_BYTES + 1)
   local ttl, lacking = node.row_ttl, node.is_direct and node.history.lacking
   local time, rank, id
   local made = {}

   local function put(record, origin)
      C.mill_buffer_clear(bytes)
      values.pack(bytes, record)
      if C.mill_shuffle_timed(s, key, bytes, max(time, limits.needed_ms), origin) ~= 0 then
         error("the record is larger than 16 MiB", 0)
      end
   end

   local size = ffi.new("size_t[1]")
   function made.open(k, own_time, origin, own_rank, is_snapshot, is_partial, row)
      values.key(key, k)
      time, rank = own_time, own_rank
      id = prefix and prefix .. ffi.string(C.mill_buffer_text(key, size), size[0])
      local record = { time = time, rank = rank, is_snapshot = is_snapshot or nil }
      if is_partial then record.is_partial, record.is_delete = true, type(row) == "nil" or nil end
      if is_snapshot ~= nil then
         C.mill_latest_place(s, origin, place)
         record.place = ffi.string(place, PLACE_BYTES)
      end
      put(record, origin)
   end

   function made.result(k, v, origin)
      if type(v) == "nil" then return end
      if prefix then values.key(linker.key, k) end -- it fails here if it is no key
      local lacks
      if lacking then lacks, v = lacking(v) end
      v = records.copy(v)
      if ttl then v = { EXPIRING, time + ttl, v } end
      put({ time = time, rank = rank, id = id, key = id and k, value = v, lacks = lacks }, origin)
   end
   return made
end

--- The operator before the copies of the steps. It passes the row of an event on.
M.open_version = { gives = "same" }

---@param w table
---@param node table
function M.open_version.write(w, node)
   local stage, row = node.versions, w:fresh("v")
   local function code(text) return text and (text:gsub("V", w.value)) or "nil" end
   local of_row = stage.history.row
   w:enter(node)
   if type(of_row) == "function" then of_row = of_row(w, stage.is_direct) end
   w:add("local %s = %s", row, code(of_row))
   w:unmark(row)
   local is_partial = stage.is_direct and stage.history.is_partial
   w:add("%s(%s, %s, %s, %s, %s, %s, %s)", w:made("open" .. node.id, stage, make_puts, "open"),
      w.key, w.time, w.origin, code(stage.history.rank), code(stage.history.is_snapshot),
      code(is_partial and is_partial(w)), row)
   w:skip_if(node, ("type(%s) == 'nil'"):format(row))
   w.value, w.own_view = row, nil
end

--- The filters after it decide which versions the state has, so the stage needs their `branch`.
---@param t table compile/lineage.lua
---@param node table
---@param row table
---@return table parts
function M.open_version.lineage(t, node, row)
   local own = node.versions.history.lineage
   local parts = own and own(t, row) or {}
   parts.branch = t.terms.symbol("rows")
   return parts
end

local KIND = { takes_bytes = false, takes_states = false, parsed = false }

--- Input 1 has each event once, whatever the steps do. It only reports the late ones.
---@param w table
---@param node table
---@param stage integer
---@param input integer
function KIND.gather(w, node, stage, input)
   if input == 1 then
      panes.refuse_late(w, node, ("%s < %s.needed_ms"):format(w.time, w:table(stage, "pointer")))
   else
      w:add("%s(%s, %s, %s)", w:made("result" .. node.id, node, make_puts, "result"), w.key,
         w.value, w.origin)
   end
end

---@param node table
---@return table
function KIND.describe(node)
   return { has_state = true, bound = node.bound,
      settings = { is_by_time = true, has_timers = true, only_frees = true,
         new_lacks = node.new_lacks } }
end

---@param t table compile/lineage.lua
---@param node table
---@param row table of the last step
---@param event table
---@return table row
function KIND.lineage(t, node, row, event)
   local key = node.history.lineage and node.history.lineage(t, event).key or event.key
   local origin = t.result("versions", key, row.origin, row.branch,
      t.terms.constant(node.row_ttl))
   t:keeps_key(t.with(row, { origin = origin }))
   t:keeps_value(row.value)
   return t.with(row, { origin = origin, branch = event.branch })
end

--- Add the fields that each map_with_state of the join has.
---@param fields table
---@param kind table what differs from that stage
---@return table node
function M.complete(fields, kind)
   fields.variant = setmetatable(kind, { __index = stages.of { stage = "with_state" } })
   fields.title, fields.is_optional, fields.version = "join_latest", true, 1
   fields.emits, fields.gives_pairs, fields.gets_key_first = true, true, true
   fields.is_by_time, fields.ends_with_input, fields.state_argument = true, true, 3
   return fields
end

---@param from table the node of the table
---@param history tidemill.History
---@return tidemill.Bound
local function bound_of(from, history)
   if from.kind ~= "latest" then
      return { advice = "it keeps each row of its table: delete old rows there" }
   end
   return { ms = from.ttl and from.ttl + history.remembers_ms, option = "ttl", of = from }
end

--- The stage's node, without its inputs.
---@param from table the node of the table
---@param history tidemill.History
---@param number integer? tells its rows from those of other tables, if rows may share a key
---@param event table[]
---@param is_direct boolean whether no step comes before the stage
---@return table node
function M.node(from, history, number, event, is_direct)
   return M.complete({
      fn = make_function(from.ttl, history.remembers_ms, is_direct and history.fill or nil),
      history = history, is_direct = is_direct, bound = bound_of(from, history),
      row_ttl = from.ttl, number = number, event = event, has_timers = true, refuses_late = true,
      judged_input = 2, state_title = "join_latest.versions",
      new_lacks = from.kind ~= "postgres_table" and NEW_LACKS or nil,
   }, KIND)
end

return M
