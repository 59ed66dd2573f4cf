--- The state of a key, as a function of map_with_state gets it.
---
--- Reading and writing a table takes long. So it stays in the Lua heap while the key's records run
--- one after the other, and what they change in it is written after the last one (struct
--- mill_trial). A large one also stays from batch to batch, and is used if the store still has what
--- was written.
local abi = require "tidemill.abi"
local marks = require "tidemill.values.marks"
local marshal = require "tidemill.values.marshal"
local new_table = require "table.new"
local note_state = require("tidemill.values.views").note_state
local values = require "tidemill.values.values"

local ffi, C = abi.ffi, abi.C
local null, rawequal, type, error = marks.null, rawequal, type, error
local max, ceil, write_key = math.max, math.ceil, values.key
local PACKED = abi.PACKED

local M = {}

local TIMER, TIMEOUT = 1, 2 -- enum mill_call_kind
M.MIGRATION = 3
local LEFT_STATE, LEFT_NONE = 1, 2 -- enum mill_call_outcome
local STRING_KEY = abi.STRING_KEY

local LARGE = 1024 -- bytes
local KEPT_MAX = 8 * 2 ^ 20 -- written bytes of the tables that a worker keeps for an operator
local BUSY = 4096 -- calls of a key in one batch
local KEPT_EPOCHS = 16 -- for which a table stays after its last use; at most twice as many

local NONE = {}

local State = {}
State.__index = State

--- A value, with copies in place of the captured tables in it.
local function unshared(v, outer, seen)
   if type(v) ~= "table" or rawequal(v, null) or seen[v] then return v end
   if outer[v] then return marshal.copy(v) end
   seen[v] = true
   for key, member in next, v do rawset(v, key, unshared(member, outer, seen)) end
   return v
end

--- The state; nil if there is none, or if it is mill.null. The function may change what it gets, so
--- after `update(DEFAULTS)` that must not be the table which all keys share.
function State:get()
   if self.is_unread then
      self.value = self.read()
      self.is_unread = false
   elseif self.is_foreign then
      self.value, self.is_foreign = unshared(self.value, self.outer, {}), false
   end
   self.was_read = true
   if type(self.value) == "cdata" then note_state(self.value) end
   return self.value
end

function State:exists() return self.is_there end

local function change(state, what, value, is_there)
   if state.timing_out then
      error(what .. ": the key times out; its state is removed", 0)
   end
   if not rawequal(value, state.value) then state.is_foreign = type(value) == "table" end
   state.value, state.is_there, state.is_unread, state.changed = value, is_there, false, true
end

function State:update(v)
   if v == nil then error("update: needs a value; remove() deletes the state", 0) end
   if self.is_removed then error("update: the state was removed in this call", 0) end
   if rawequal(v, null) then v = nil end
   change(self, "update", v, true)
end

function State:remove()
   change(self, "remove", nil, false)
   self.is_removed = true
end

-- By enum mill_wake. The numbers are those of base/limits.h.
local WAKE_ERRORS = {
   "the call of map_with_state's function has ended",
   "the timer's name is longer than 256 bytes",
   "the key has 65536 timers, which is the limit; cancel those that are not needed",
   "time does not go on: 1000 timers in a row were set to a time that had been reached, so this "
      .. "one was not set; set a later time, such as state.time + 60000",
   "the key's timers were called 10000000 times in one batch without a record between them, so "
      .. "this one was not set; the time is in ms since 1970, such as state.time + 60000",
}

--- Have the function called for this key again when event time gets there; without event time, the
--- clock. A key has one timer of each name, and one without: another time replaces it, nil cancels
--- it.
function State:wake_at(time, name)
   if not self.has_timers then
      error("wake_at: in the order of arrival, it cannot be used with the option timeout; else, "
         .. "call it in the function of map_with_state or in a local function of the same file, "
         .. "so that tidemill can detect the call", 0)
   elseif time ~= nil and (type(time) ~= "number" or time ~= time or time < 0) then
      error("wake_at: needs a time in ms, or nil; in five minutes is state.time + 300000", 0)
   end
   local encoded = nil
   if name ~= nil then
      encoded = self.name_buffer
      write_key(encoded, name)
   end
   if self.check_timer then self.check_timer(time, self.time) end
   if self.find_basis then self.call.basis = self.find_basis(self.woke_at ~= nil) end
   local why = C.mill_call_wake(self.call, time and max(1, ceil(time)) or 0, encoded)
   if why ~= 0 then error("wake_at: " .. WAKE_ERRORS[why], 0) end
end

function M.bad_emitter()
   error("returned a value, and takes emit; use only one of the two", 0)
end

function M.bad_emit()
   error("emit was given two values; pairs need map_with_state(f, {gives = 'pairs'})", 0)
end

function M.bad_result()
   error("returned two values; pairs need map_with_state(f, {gives = 'pairs'})", 0)
end

--- The tables of large states, by key. A table is taken out before a function gets it, because the
--- function may change it and then fail. With several workers, another one may run a key from then
--- on: a table that was not needed for some epochs is dropped.
---@param ctl table the worker's control
local function make_kept(ctl)
   local kept = {}
   local young, old -- {tables =, bytes =}
   local time_ms, epochs = 0, 0

   local function generation() return { tables = {}, bytes = 0 } end

   function kept.forget() young, old = generation(), generation() end
   kept.forget()

   local function grow_older()
      if ctl.time_ms == time_ms then return end
      time_ms, epochs = ctl.time_ms, epochs + 1
      if epochs % KEPT_EPOCHS == 0 then young, old = generation(), young end
   end

   local function key_of(g) return ffi.string(g.key, g.key_len) end

   --- Take a group's table out. @return table? nil if the store has another state by now
   function kept.take(g)
      local key = key_of(g)
      local from = young.tables[key] and young or old
      local entry = from.tables[key]
      if not entry then return nil end
      from.tables[key] = nil
      from.bytes = from.bytes - entry.size
      local s = g.state
      if entry.size == s.len and entry.sum == C.mill_hash(s.ptr, s.len) then
         return entry.value
      end
   end

   --- Keep the table that was written into a cell as the group's state.
   function kept.put(g, s, value)
      grow_older()
      if young.bytes + old.bytes + s.len > KEPT_MAX then kept.forget() end
      if s.len > KEPT_MAX then return end
      young.tables[key_of(g)] = { value = value, size = s.len, sum = C.mill_hash(s.ptr, s.len) }
      young.bytes = young.bytes + s.len
   end
   return kept
end

--- The tables of a set. Each table of a state is looked up there, so it has room to spare.
local function tables_among(set)
   local tables = new_table(0, 128)
   for v in pairs(type(set) == "table" and set or NONE) do
      if type(v) == "table" then tables[v] = true end
   end
   return tables
end

--- Make the state object of an operator in a worker, and the functions to call before and after the
--- script's function.
---@param rt table functions that read and write states: state_of, set_state; and key_of
---@param shared table {control=, trial=, input=, key=} of the worker
---@param captured table|false the tables that the function can reach; false if a state may change
---   between its calls, since the function is not tame (analysis/summary.lua)
---@param how table? is_frank: the function updates each table that it changed;
---   is_quiet: nobody sees it if a call runs twice; has_timers; migration: brings old states into
---   their present form (migration.lua); outer: what the function can reach, tame or not;
---   check_unsaved, check_missing: of unsaved.lua; find_basis: of timer_bases.lua;
---   check_timer: of early_timers.lua
---@return function begin(groups, i, last, key): returns the state object for the key of group i.
---   `last` is the group whose state the object holds
---@return function save(i): returns whether the object holds the state of group i now
---@return function forget()
function M.make(rt, shared, captured, how)
   how = how or NONE
   local is_frank, has_timers, check_missing = how.is_frank, how.has_timers, how.check_missing
   local ctl, trial, kept = shared.control, shared.trial, make_kept(shared.control)
   local call = shared.input.call
   local is_tame = captured and true or false
   captured = tables_among(captured)
   local migrate = how.migration and how.migration.state
   local groups, at = nil, 0
   local held, size -- the state that was read or written last, and its size in bytes
   local is_old = false -- whether the key had a table before this batch
   local changes = false -- whether the written state would be different when it is read back
   -- Running calls again costs more than writing a small table. So those wait only until the script
   -- shows that it would need that often.
   local small_waits = how.is_quiet or false

   local state = setmetatable({
      timing_out = false, changed = false, is_there = false, is_removed = false,
      is_unread = false, was_read = false, is_foreign = false, outer = how.outer or NONE, time = 0,
      has_timers = has_timers or false, call = call, name_buffer = shared.key,
      find_basis = how.find_basis or false, check_timer = how.check_timer or false,
   }, State)

   local function name_of_timer()
      if call.key_len == 0 then return nil end
      if call.key[0] == STRING_KEY then return ffi.string(call.key + 1, call.key_len - 1) end
      return rt.key_of(call)
   end

   function state.read()
      local g = groups[at]
      size = g.state.kind == PACKED and g.state.len or 0
      held = size >= LARGE and is_tame and kept.take(g) or rt.state_of(g)
      return held
   end

   local function begin(all, i, last, k)
      local g = all[i]
      groups, at = all, i
      if trial.is_open == 0 then
         trial.random = ctl.random[1]
         if g.head ~= i then C.mill_state_follow(all, i) end
         if g.ordinal == 0 then is_old = g.state.kind == PACKED end
         if migrate then migrate(g, k) end
         if g.head == i or last ~= i - 1 then
            state.value, state.is_unread, state.is_there = nil, true, g.state.kind ~= 0
            held, size, changes = nil, 0, false
         end
      end
      if is_tame then marks.begin_noting() end
      state.changed, state.is_removed, state.was_read, state.is_foreign = false, false, false, false
      state.time, state.timing_out = call.time_ms, call.kind == TIMEOUT
      if has_timers and call.kind == TIMER then
         state.woke_at, state.woke_for = call.woke_ms, name_of_timer()
      elseif has_timers then
         state.woke_at, state.woke_for = nil, nil
      end
      return state
   end

   local function is_last(i)
      return i + 1 >= ctl.n or not call.has_next
   end

   --- Whether the state must be written now, and not after a later record of the key.
   local function is_due(g, i)
      return is_last(i) or trial.before == i + 1 or trial.strict == g.head + 1
   end

   --- Keep the table of a cell for the next batch, unless the key is new and not busy: many
   --- keys never come again, and their tables would grow old in the heap.
   local function keep(g, i, cell, v)
      if size >= LARGE and is_tame and is_last(i) and (is_old or g.ordinal >= BUSY) then
         kept.put(g, cell, v)
      end
   end

   local function write(g, i)
      local was_strict = trial.strict == g.head + 1
      if trial.is_open ~= 0 then
         C.mill_state_follow(groups, i)
         trial.strict = g.head + 1 -- if this fails, C finds out which record is at fault
      end
      local v = state.value
      if v == nil and state.is_there then v = null end
      changes = rt.set_state(g, v, captured)
      if changes == true and trial.is_open ~= 0 and size >= LARGE then
         error("the records before this one saw a state that differs from the stored one", 0)
      end
      trial.is_open, held = 0, v
      if not was_strict then trial.strict = 0 end
      size = g.after.kind == PACKED and g.after.len or 0
      if type(v) == "table" and not changes then keep(g, i, g.after, v) end
   end

   --- A small table waits only if it could be written, and would be read back as it is. For a large
   --- one, that shows when it is written.
   local function may_wait(is_same)
      if size >= LARGE then return is_tame and is_same end
      return is_tame and small_waits and type(state.value) == "table"
         and (not state.changed or marshal.is_plain(state.value, captured) ~= 0)
   end

   --- Write the state, or let it wait for the key's next record.
   local function put(g, i, is_same)
      if trial.is_open == 0 and not state.changed then
         if is_same then keep(g, i, g.state, held) end
         if check_missing and not state.is_there then check_missing() end
      elseif is_due(g, i) or not may_wait(is_same) then
         write(g, i)
      elseif trial.is_open == 0 then
         trial.is_open, trial.from = 1, i
      end
   end

   --- Whether the function read the table and may have changed it without update(). Such changes
   --- are lost.
   local function is_spoilt()
      return type(state.value) == "table" and not is_frank and state.was_read and not state.changed
   end

   --- Have C write the state that the calls before this one left, and call again.
   local function go_back()
      if size < LARGE then small_waits = false end
      error("the state before this call is not written yet", 0)
   end

   local function time_out(g, i)
      if trial.is_open ~= 0 then
         if size >= LARGE then go_back() end
         C.mill_state_follow(groups, i)
         trial.is_open = 0
      end
      C.mill_state_remove(g)
   end

   --- @return boolean whether the object holds what the call left
   local function leave(g, i)
      if state.timing_out then
         time_out(g, i)
         return false
      end
      local is_table = type(state.value) == "table"
      local is_same = is_table and rawequal(state.value, held)
      if trial.is_open ~= 0 and (is_spoilt() or not is_same and size >= LARGE) then go_back() end
      if is_spoilt() then
         if how.check_unsaved then how.check_unsaved(g, state.value) end
         return false
      end
      put(g, i, is_same)
      return not changes and (is_tame or not is_table)
   end

   local function save(i)
      if is_tame then marks.end_noting() end
      if has_timers and call.timer_count ~= 0 and not state.is_there and not state.is_removed then
         error("wake_at: the key has no state; give it one with update()", 0)
      end
      local is_held = leave(groups[i], i)
      call.outcome = state.is_there and not state.timing_out and LEFT_STATE or LEFT_NONE
      return is_held
   end

   local function forget()
      kept.forget()
      marks.begin_noting() -- drops what a failed call has made
      marks.end_noting()
      state.value, held = nil, nil
   end
   return begin, save, forget
end

return M
