--- map_with_state: f(key, value, state) for each record. It gives what f returns, or nothing.
--- stages/state.lua is the state that f gets.
local groups = require "tidemill.api.stages.groups"
local inputs = require "tidemill.api.inputs"
local migration = require "tidemill.api.migration"
local options = require "tidemill.api.options"
local reading = require "tidemill.api.stages.reading"
local results = require "tidemill.api.results"
local state = require "tidemill.api.stages.state"
local time_order = require "tidemill.api.stages.time_order"
local timed_joins = require "tidemill.api.stages.timed_joins"
local upvalues = require "tidemill.api.upvalues"

local OPTIONS = migration.options {
   initial = { type = "table" },
   timeout = { type = "duration", min = 1 },
   gives = { type = "choice", default = "records", "records", "pairs" },
   order = time_order.OPTION,
}

--- One state object for all calls in a worker: {begin=, save=, forget=}.
local function make_state(linker, node)
   local is_tame, captured = true, {}
   if not node.is_own then is_tame, captured = upvalues.is_tame(node.fn) end
   local made = {}
   made.begin, made.save, made.forget = state.make(linker.runtime, linker, is_tame and captured,
      reading.updates_what_it_writes(node.fn), migration.of(linker, node), node.has_timers)
   return made
end

--- What a function emits: a list of {key, value, time} or {record, nil, time}.
local function make_emitter(linker, node)
   local list, copy = {}, linker.runtime.copy
   local made = {}
   function made.emit(a, b, time)
      if a == nil or b == nil and node.gives_pairs then results.bad_pair(a, b) end
      if b ~= nil and not node.gives_pairs then state.bad_emit() end
      list[#list + 1] = { copy(a), copy(b), time }
   end
   function made.take()
      local taken = list
      list = {}
      return taken[1] and taken or nil
   end
   made.reset = made.take
   return made
end

local function check_result(w, node)
   if node.emits then
      w:constant("bad_emitter", state.bad_emitter)
      w:add("if v ~= nil then bad_emitter() end")
   elseif node.keyed then
      w:constant("bad_pair", results.bad_pair)
      w:add("if (v ~= nil and v2 == nil) or extra ~= nil then bad_pair(v, v2, extra) end")
   else
      w:constant("bad_with_state", state.bad_result)
      w:add("if v2 ~= nil then bad_with_state(v2) end")
   end
end

--- Read the record r of a group. The call of a timer or a timeout has none.
local function read_record(w)
   w:add("local c, r = cells[g.first]")
   w:add("if g.count ~= 0 then r = c.num if c.kind ~= 1 then r = value_of(c) end end")
end

--- Call the script's function.
local function call(w, node)
   local emit = ""
   if node.emits then
      local name = "emit" .. node.id
      emit = ", " .. w:made(name, node, make_emitter, "emit")
      w:add("%s()", w:made(name .. "_take", node, make_emitter, "take")) -- of a call that failed
   end
   if node.event then w:add("local tm = call.time_ms") end
   w:add("local v, v2, extra = %s(k, r, s%s)", w:function_of(node), emit)
   check_result(w, node)
end

local HEAD = {
   calls = true,
   needs_key = true,
   may_repeat = true, -- a large state is written after the key's last record (state.lua)
   next_group = time_order.next_group,
   write = function(w, node)
      w:made("with_state", node, make_state, "begin")
      w:made("save_state", node, make_state, "save")
      w:upvalue("copy", { kind = "runtime" })
      w.before_loop = w.before_loop .. " local last = -1"
      read_record(w)
      if node.migration then
         w:enter(node)
         w:add("local s = with_state(groups, i, last, k)")
         groups.drop_if(w, ("call.kind == %d"):format(state.MIGRATION))
      else
         w:add("local s = with_state(groups, i, last)")
      end
      w:enter(node)
      call(w, node)
      -- What becomes of the result must not show in the state, nor the other way round.
      w:add("if type(v) == 'table' then v = copy(v) end")
      if node.keyed then w:add("if type(v2) == 'table' then v2 = copy(v2) end") end
      w:add("if save_state(i) then last = i end")
      if node.emits then w:add("v = emit%d_take()", node.id) end
      groups.drop_if(w, "v == nil")
      if node.event then w.time = "tm" end
      if node.keyed then
         w:add("k, v = v, v2")
         w:unmark("k")
      end
      w:unmark("v")
   end,
}

local function names_wake_at(f)
   local ran, code = pcall(string.dump, f, true)
   return ran and code:find("wake_at", 1, true) ~= nil
end

--- Whether a function sets timers, or one of the local functions that it uses.
local function sets_timers(f, seen)
   if names_wake_at(f) then return true end
   seen[f] = true
   for i = 1, debug.getinfo(f, "u").nups do
      local _, used = debug.getupvalue(f, i)
      local is_own = type(used) == "function" and not seen[used]
         and debug.getinfo(used, "S").source == debug.getinfo(f, "S").source
      if is_own and sets_timers(used, seen) then return true end
   end
   return false
end

local methods = {}

function methods.map_with_state(stream, f, given)
   inputs.check_pairs("map_with_state", stream.node)
   options.check_function("map_with_state", f)
   local checked = options.check("map_with_state", OPTIONS, given)
   local emits = debug.getinfo(f, "u").nparams > 3
   local is_by_clock = checked.timeout and checked.order ~= "time"
   if is_by_clock and names_wake_at(f) then
      options.fail("map_with_state: in the order of arrival, a key has a timeout or a timer; "
         .. "without the option timeout, state:wake_at(time) does both")
   end
   local node = time_order.add_order("map_with_state", {
      fn = f, initial = checked.initial, timeout = checked.timeout,
      keyed = not emits and checked.gives == "pairs", gives_pairs = checked.gives == "pairs",
      emits = emits, has_timers = not is_by_clock and sets_timers(f, {}),
      ends_with_timers = checked.order == "time",
      checks_order = not checked.order and stream.node.event ~= nil,
   }, stream.node, checked.order)
   return migration.add("map_with_state", node, checked)
end

for name, method in pairs(timed_joins.METHODS) do methods[name] = method end

return {
   methods = methods,

   describe = function(node)
      return {
         has_state = true,
         settings = {
            timeout_ms = node.timeout or 0, has_timers = node.has_timers or false,
            is_by_time = node.is_by_time, ends_with_timers = node.ends_with_timers,
            checks_order = node.checks_order, only_frees = node.only_frees,
         },
      }
   end,

   gather = time_order.gather,
   head = function() return HEAD end,
}
