--- map_with_state: f(key, value, state) for each record. It gives what f returns, or nothing.
--- state.lua is the state that f gets.
local abi = require "tidemill.abi"
local early_timers = require "tidemill.operators.state.early_timers"
local editions = require "tidemill.api.editions"
local groups = require "tidemill.api.stages.groups"
local inputs = require "tidemill.api.inputs"
local latest = require "tidemill.operators.state.latest"
local migration = require "tidemill.api.migration"
local options = require "tidemill.api.options"
local results = require "tidemill.api.results"
local rooms = require "tidemill.api.rooms"
local state = require "tidemill.operators.state.state"
local summary = require "tidemill.analysis.summary"
local time_order = require "tidemill.operators.state.time_order"
local timed_joins = require "tidemill.operators.state.timed_joins"
local timer_bases = require "tidemill.operators.state.timer_bases"
local traced = require "tidemill.api.stages.traced"
local unsaved = require "tidemill.operators.state.unsaved"
local waiting = require "tidemill.operators.state.waiting"

local C, str, type = abi.C, abi.ffi.string, type
local NUMBER, STRING_KEY = abi.NUMBER, abi.STRING_KEY

local OPTIONS = rooms.options("Stream", "map_with_state")

--- The state as an argument. A call that only reads a state costs nothing more, if the function is
--- *frank*: it calls update() or remove() whenever it may have changed the table from get().
local PROTOCOL = {
   object = 3, callback = 4,
   methods = { get = "lends", exists = "lends", wake_at = "lends", update = "commits",
      remove = "commits" },
   properties = { timing_out = true, woke_at = true, woke_for = true, time = true },
}

--- One state object for all calls in a worker: {begin=, save=, forget=}.
local function make_state(linker, node)
   local made, known = {}, linker.summary_of(node.fn)
   local captured, is_quiet
   if summary.may_optimize(node) then captured, is_quiet = known:tame() end
   local check_unsaved, check_missing = unsaved.watch(linker, node)
   made.begin, made.save, made.forget = state.make(linker.runtime, linker, captured or false, {
      is_frank = captured and known:commits(PROTOCOL), is_quiet = is_quiet,
      has_timers = node.has_timers, migration = migration.of(linker, node), outer = known:reach(),
      check_unsaved = check_unsaved, check_missing = check_missing,
      find_basis = timer_bases.finder(known, node, linker.control),
      check_timer = early_timers.watch(linker.plan, node),
   })
   return made
end

--- What a function emits: a list of {key, value, time} or {record, nil, time}.
local function make_emitter(linker, node)
   local copy, gives_pairs, list = linker.runtime.copy, node.gives_pairs, nil
   local keep = linker:make(node, waiting.make).keep
   local made = {}
   function made.emit(a, b, time)
      if a == nil or b == nil and gives_pairs then results.bad_pair(a, b) end
      if b ~= nil and not gives_pairs then state.bad_emit() end
      local emitted = gives_pairs and { copy(a), keep(b), time } or { keep(a), nil, time }
      if list then list[#list + 1] = emitted else list = { emitted } end
   end
   function made.take()
      local taken = list
      list = nil
      return taken
   end
   made.reset = made.take
   return made
end

--- Whether a key is a short list without lists in it.
local function is_flat(key)
   return type(key[1]) ~= "table" and type(key[2]) ~= "table" and type(key[3]) ~= "table"
      and key[4] == nil
end

--- The loop's reads and writes of C's structs, as functions. If LuaJIT cannot compile the script's
--- function, it still compiles these, and in the interpreter the FFI is slow.
local function make_steps(linker, node)
   local input, ctl, rt = linker.input, linker.control, linker.runtime
   local call, key_of = input.call, rt.key_of
   local value_of = rt.make_reader(linker:parsed_fields(node))
   local head = linker.heads[linker.plan.stage_of[node] - 1]
   local key_use = node.migration and "any" or summary.to_optimize(node):argument(1).use
   local reads_key, shares_key = key_use ~= "none", key_use == "members"
   local made, key = {}, nil

   --- The calls of a key share it, unless it has a list that the function may change or keep.
   local function read_key(g, i, last)
      local is_same = g.head ~= i and last ~= nil
      if is_same and (type(last) ~= "table" or shares_key and is_flat(last)) then
         key = last
      elseif g.key[0] == STRING_KEY then
         key = str(g.key + 1, g.key_len - 1)
      else
         key = key_of(g)
      end
   end

   --- The record of group i. The call of a timer or a timeout has none.
   local function record_of(i)
      local c = input.cells[i]
      if c.kind == NUMBER then return c.num end
      local value = value_of(c)
      return value -- a tail call would end a trace that begins here
   end
   made.record_of = record_of

   --- Begin the call of group i. @return number? time of its call; nil: there are no more
   --- @return any key, only if the function reads it
   function made.next_call(i)
      local last = key
      key = nil -- this call may be stopped halfway
      if i < call.listed_end then
         local listed = call.listed[i]
         call.time_ms, call.has_next = listed.time_ms, listed.has_next
      elseif not C.mill_call_next(call, i) then
         ctl.n = i
         return nil
      end
      if reads_key then read_key(input.groups[i], i, last) end
      return call.time_ms, key
   end

   function made.count_filtered() head.filtered = head.filtered + 1 end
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

--- Call the script's function.
local function call(w, node)
   w:add("%s()", w:made("begin_results", node, waiting.make, "begin"))
   local emit = ""
   if node.emits then
      local name = "emit" .. node.id
      emit = ", " .. w:made(name, node, make_emitter, "emit")
      w:add("%s()", w:made(name .. "_take", node, make_emitter, "take")) -- of a call that failed
   end
   if summary.to_optimize(node):argument(2).use == "none" then
      w:add("local r")
   else -- last, since LuaJIT allocates a view that is read after a call of C
      w:add("local r = %s(i)", w:made("record_of", node, make_steps, "record_of"))
   end
   w:add("local v, v2, extra = %s(k, r, s%s)", w:function_of(node), emit)
   check_result(w, node)
end

--- Copy the result, so that it shares no table with the state.
local function copy_result(w, node)
   if not node.emits then
      local value = node.keyed and "v2" or "v"
      if node.keyed then
         w:add("if type(v) == 'table' then v = %s(v) end", w:upvalue("copy", { kind = "runtime" }))
      end
      w:add("if type(%s) == 'table' then %s = %s(%s) end", value, value,
         w:made("keep_result", node, waiting.make, "keep"), value)
   end
end

local HEAD = {
   calls = true,
   reads_group = true,
   may_repeat = true, -- a table may be written after the key's last record (state.lua)
   write = function(w, node)
      w:made("with_state", node, make_state, "begin")
      w:made("save_state", node, make_state, "save")
      w.before_loop = w.before_loop .. " local last = -1"
      w:add("local tm, k = %s(i) if not tm then return end",
         w:made("next_call", node, make_steps, "next_call"))
      if w.story then w.story.write_call_begin(w) end
      if node.migration then
         w:enter(node)
         w:add("local s = with_state(groups, i, last, k)")
         groups.drop_if(w, ("inp.call.kind == %d"):format(state.MIGRATION))
      else
         w:add("local s = with_state(groups, i, last)")
      end
      w:enter(node)
      call(w, node)
      copy_result(w, node)
      w:add("if save_state(i) then last = i end")
      if w.story then w.story.write_call_end(w, node) end
      if node.emits then w:add("v = emit%d_take()", node.id) end
      w:add("if v == nil then %s() goto next0 end",
         w:made("count_filtered", node, make_steps, "count_filtered"))
      if node.event then w.time = "tm" end
      if node.keyed then
         w:add("k, v = v, v2")
         w:unmark("k")
      end
      w:unmark("v")
   end,
}

local function names_wake_at(f) return summary.of(f):mentions("wake_at") end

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

--- Whether a stream has the events of changes().
---@param input table
---@return boolean
local function has_reports(input)
   for _, stage in ipairs(time_order.stages_before(input, {})) do
      if stage.reports_changes then return true end
   end
   return false
end

--- The order of a script that names none. A table shows a change at once, so its notice should not
--- come max_delay later unless that is meant.
---@param input table
---@return string? order
local function default_order(input)
   if not (input.event and editions.follows("state_in_time_order")) then return nil end
   if has_reports(input) then
      editions.refuse("state_in_time_order", "map_with_state: each change would wait until "
         .. 'event time has passed it. To handle it at once, write { order = "arrival" }; for '
         .. 'timers in event time, write { order = "time" }')
   end
   return "time"
end

local methods = {}

function methods.map_with_state(stream, f, given)
   inputs.check_pairs("map_with_state", stream.node)
   options.check_function("map_with_state", f)
   local checked = options.check("map_with_state", OPTIONS, given)
   checked.order = checked.order or default_order(stream.node)
   local emits = debug.getinfo(f, "u").nparams > 3
   local is_by_clock = checked.timeout and checked.order ~= "time"
   if is_by_clock and names_wake_at(f) then
      options.fail("map_with_state: in arrival order, a key cannot have both a timeout and a "
         .. "timer; without the option timeout, state:wake_at(time) does both")
   end
   local node = time_order.add_order("map_with_state", {
      fn = f, initial = checked.initial, timeout = checked.timeout,
      keyed = not emits and checked.gives == "pairs", gives_pairs = checked.gives == "pairs",
      emits = emits, has_timers = not is_by_clock and sets_timers(f, {}),
      ends_with_timers = checked.order == "time", gets_key_first = true, state_argument = 3,
      checks_order = not checked.order and stream.node.event ~= nil,
      asks_to_rebuild = inputs.find(stream.node, "is_report")[1]
         and editions.follows("reports_again") or nil,
   }, stream.node, checked.order)
   if node.is_by_time then early_timers.check_timeout(stream.node, checked.timeout) end
   return migration.add("map_with_state", node, checked)
end

for name, method in pairs(timed_joins.METHODS) do methods[name] = method end

--- What the function does to its state is the fold. What it returns changes no state of its own.
local function lineage(t, node, row, other)
   if other then return traced.of_join(t, node, row, other) end
   t:keeps_key(row)
   local effects = t.call(node.fn, row.key, row.value, t.terms.STATE, t.EMIT).effects
   t:keeps("fold", effects)
   t:rule("timeout", node.timeout)
   local outcome = t.call(node.fn, row.key, row.value, t.result("state", effects, row.key), t.EMIT)
   if not node.emits then outcome.emitted = { outcome } end
   return unpack(t.emitted(row, outcome, node.gives_pairs))
end

---@param node table
---@return tidemill.Bound
local function bound_of(node)
   if node.reads_table then return { follows = node.inputs[2] } end
   if node.joins_latest then
      return { option = "ttl", advice = "it keeps the last right value of each key: put "
         .. 'latest { ttl = "30d" } at the end of the right stream' }
   end
   return { ms = node.timeout, option = "timeout",
      advice = "set the option timeout, or call state:remove()" }
end

return {
   methods = methods,
   lineage = lineage,

   describe = function(node)
      return {
         has_state = true, bound = bound_of(node),
         settings = {
            timeout_ms = node.timeout or 0, has_timers = node.has_timers or false,
            is_by_time = node.is_by_time, ends_with_timers = node.ends_with_timers,
            checks_order = node.checks_order, has_one_clock = timer_bases.has_one_clock(node),
            joins_latest = node.joins_latest, takes_values = not node.joins_latest,
            reads_table = node.reads_table, asks_to_rebuild = node.asks_to_rebuild,
         },
      }
   end,

   parsed = "reads",
   has_calls = true,
   gives_changes = true,
   takes_states = true,
   gather = time_order.gather,
   takes_bytes = time_order.takes_bytes,
   head = function(node) return node.joins_latest and latest.head() or HEAD end,
}
