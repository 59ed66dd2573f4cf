--- The state of a key, as a function of map_with_state gets it.
---
--- Reading and writing a large table takes long. So the table stays in the Lua heap while the key's
--- records run one after the other, and is written after the last one (struct mill_trial). It also
--- stays from batch to batch, and is used if the store still has what was written.
local abi = require "tidemill.abi"
local marks = require "tidemill.values.marks"

local ffi, C = abi.ffi, abi.C
local null, rawequal, type, error = marks.null, rawequal, type, error
local PACKED = abi.PACKED

local M = {}

local LARGE = 1024 -- bytes; a smaller state is written after each record
local KEPT_MAX = 8 * 2 ^ 20 -- written bytes of the tables that a worker keeps for an operator
local KEPT_EPOCHS = 16 -- for which a table stays after its last use; at most twice as many

local NONE = {}

local State = {}
State.__index = State

--- The state; nil if there is none, or if it is mill.null.
function State:get()
   if self.is_unread then
      self.value = self.read()
      self.is_unread = false
   end
   self.was_read = true
   return self.value
end

function State:exists() return self.is_there end

local function change(state, what, value, is_there)
   if state.timing_out then
      error(what .. ": the key times out; its state is removed", 0)
   end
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

--- Have the function called for this key again when event time gets there; without event time, the
--- clock. There is one timer a key: another time replaces it, nil cancels it.
function State:wake_at(time)
   if not self.timer then
      error("wake_at: cannot be used with the option timeout; without that option, call "
         .. "state:wake_at in the function of map_with_state itself, so that tidemill can detect "
         .. "the call", 0)
   elseif time ~= nil and (type(time) ~= "number" or time ~= time or time < 0) then
      error("wake_at: needs a time in ms, or nil", 0)
   end
   self.timer = time and math.max(1, math.ceil(time)) or 0
end

--- Whether the function is called for the last group of a key, after all its records.
function M.wakes(state, due)
   if state.timer == 0 or state.timer > due then return false end
   state.woke_at, state.timer, state.due = state.timer, 0, due
   return true
end

--- The timer that a call has left.
function M.timer_left(state)
   if state.timer ~= 0 and not state.is_there then
      if not state.is_removed then
         error("wake_at: the key has no state; give it one with update()", 0)
      end
      state.timer = 0
   end
   return state.timer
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

--- Make the state object of an operator in a worker, and the functions to call before and after the
--- script's function.
---@param rt table functions that read and write states: state_of, set_state
---@param shared table {control=, trial=} of the worker
---@param captured table|false the tables that the function can reach; false if a state may change
---   between its calls (upvalues.lua)
---@param is_frank boolean? whether the function updates each table that it changed (reading.lua)
---@param migration table? brings old states into their present form (migration.lua)
---@param has_timers boolean?
---@return function begin(groups, i, last, key): returns the state object for the key of group i.
---   `last` is the group whose state the object holds
---@return function save(i): returns whether the object holds the state of group i now
---@return function forget()
function M.make(rt, shared, captured, is_frank, migration, has_timers)
   local ctl, trial, kept = shared.control, shared.trial, make_kept(shared.control)
   local is_tame = captured and true or false
   captured = captured or NONE
   local migrate = migration and migration.state
   local groups, at = nil, 0
   local held, size -- the state that was read or written last, and its size in bytes
   local changes = false -- whether the written state would be different when it is read back

   local state = setmetatable({
      timing_out = false, changed = false, is_there = false, is_removed = false,
      is_unread = false, was_read = false,
   }, State)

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
         if migrate then migrate(g, k) end
         if g.head == i or last ~= i - 1 then
            state.value, state.is_unread, state.is_there = nil, true, g.state.kind ~= 0
            held, size, changes = nil, 0, false
         end
      end
      state.changed, state.is_removed, state.was_read = false, false, false
      if has_timers then
         if trial.is_open == 0 then state.timer = g.start_ms end
         state.woke_at = nil
      else
         state.timing_out = g.count == 0
      end
      return state
   end

   local function is_last(g, i)
      return i + 1 >= ctl.n or groups[i + 1].head ~= g.head
   end

   --- Whether the state must be written now, and not after a later record of the key.
   local function is_due(g, i)
      return is_last(g, i) or trial.before == i + 1 or trial.strict == g.head + 1
   end

   --- Keep the table of a cell for the next batch.
   local function keep(g, i, cell, v)
      if size >= LARGE and is_tame and is_last(g, i) then kept.put(g, cell, v) end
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
      if changes and trial.is_open ~= 0 then
         error("the records before this one saw a state that differs from the stored one", 0)
      end
      trial.is_open, held = 0, v
      if not was_strict then trial.strict = 0 end
      size = g.after.kind == PACKED and g.after.len or 0
      if type(v) == "table" and not changes then keep(g, i, g.after, v) end
   end

   --- Write the state, or let it wait for the key's next record.
   local function put(g, i, is_same)
      if trial.is_open == 0 and not state.changed then
         if is_same then keep(g, i, g.state, held) end
      elseif size < LARGE or not is_tame or not is_same or is_due(g, i) then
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

   local function save(i)
      local g = groups[i]
      if g.count == 0 and not has_timers then
         C.mill_state_remove(g)
         return true
      end
      local is_table = type(state.value) == "table"
      local is_same = is_table and rawequal(state.value, held)
      if trial.is_open ~= 0 and (is_spoilt() or not is_same) then
         error("the state before this call is not written yet", 0) -- C writes it, and calls again
      end
      if is_spoilt() then return false end
      put(g, i, is_same)
      return not changes and (is_tame or not is_table)
   end

   local function forget()
      kept.forget()
      state.value, held = nil, nil
   end
   return begin, save, forget
end

return M
