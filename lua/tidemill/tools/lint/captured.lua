--- Tells state in a captured variable from its harmless uses. Each write is state, unless it is:
---
---     scratch   no call reads what an earlier call has left (scratch.lua, leftovers.lua)
---     a cache   a lookup has missed, and the value is computed from the lookup's key alone
---               (caches.lua has the further conditions)
---     a setup   the same without a key
local accesses = require "tidemill.tools.lint.accesses"
local bytecode = require "tidemill.analysis.bytecode"
local caches = require "tidemill.tools.lint.caches"
local captured = require "tidemill.compile.captured"
local flow = require "tidemill.analysis.flow"
local leftovers = require "tidemill.tools.lint.leftovers"
local scratch = require "tidemill.tools.lint.scratch"
local summary = require "tidemill.analysis.summary"

local M = {}

---@alias tidemill.Accesses table<tidemill.Frame, tidemill.Access[]> of all calls

local makes_table, origins = bytecode.makes_table, flow.origins
local begins, reached, values_of = accesses.begins, accesses.reached, accesses.values_of
local input_of, names_of, uses_only = accesses.input_of, accesses.names_of, accesses.uses_only

local LEFTOVERS = "the captured list %q may still hold values of an earlier record when it is \z
   read; make a new list in each call (if it is meant, add -- lint: ignore T103)"

---@param slot string
---@return boolean
local function has_key(slot) return slot:find("[*#]/") ~= nil end

-- --- caches and setups ---

--- Whether an instruction is a call whose result may have lost a part of its arguments.
---@param list table[]
---@param ins table
---@return boolean
local function may_lose(list, ins)
   if not ins.op:find("^CALL") then return ins.op:find("^ITER") ~= nil end
   local name = (origins(list, ins, ins.a)[1] or ins).constant
   return name ~= "tostring" and name ~= "format"
end

--- Add to a set what the operands of an instruction are made of. The key `line:match(...)` is only
--- a part of a parameter, so a call adds just the fields among its arguments.
---@param list table[]
---@param ins table
---@param known table<string, true>
---@param is_in_call boolean?
local function add_key(list, ins, known, is_in_call)
   for _, register in ipairs(ins.reads) do
      local names, all = names_of(list, ins, register)
      for i, origin in ipairs(all) do
         local name, input = names[i], input_of(list, origin)
         if not known[name] and not (is_in_call and origin.op == "PARAM") then
            known[name] = true
            if not input then add_key(list, origin, known, is_in_call or may_lose(list, origin)) end
         end
      end
   end
end

--- Whether a write, or the code from `first` up to it, uses what an earlier call has written.
---@param lists tidemill.Accesses
---@param list table[]
---@param write table
---@param first integer
---@return boolean
local function builds_on_old(lists, list, write, first)
   local read = scratch.find_old_read(lists, list, write, first, {})
   return read ~= nil and (read.at < write.at or read == write and write.effect.appends == true)
end

--- Whether a function fills the new table that a write stores. If not, other code will change it.
---@param list table[]
---@param write table
---@param made table the instruction that makes the table
---@return boolean
local function gets_filled(list, write, made)
   for _, ins in ipairs(list) do
      if ins.write and ins.slot ~= write.slot and begins(ins.slot, write.slot)
         or ins.op:find("^TSET") and flow.origin(list, ins, ins.reads[1]) == made
         or ins.op:find("^CALL") and (origins(list, ins, ins.a)[1] or ins).constant == "insert"
         and flow.origin(list, ins, ins.a + 2) == made then
         return true
      end
   end
   return false
end

--- Whether a write stores a result, and not just a mark such as `true` or the key itself. In a
--- table that begins with entries, a number or a text is the default for the other keys.
---@param list table[]
---@param write table
---@param branch table<integer, true>
---@return boolean
local function stores_result(list, write, branch)
   local made = {}
   for _, value in ipairs(values_of(list, write)) do
      made[#made + 1] = branch[value.at] and value or nil
   end
   local value = made[1]
   if #made ~= 1 then return #made > 1 end
   if value.op:find("^K") then
      return value.op ~= "KPRI" and write.has_entries and has_key(write.slot)
   end
   if input_of(list, value) then return false end
   if not has_key(write.slot) then return true end
   if not makes_table(value) then return not (value.op == "CALL" and value.c == 1) end
   return gets_filled(list, write, value)
end

--- Whether a write is in a branch, or gets its value there, as in `x = x or f()`.
---@param list table[]
---@param write table
---@param branch table<integer, true>
---@return boolean
local function belongs(list, write, branch)
   local is_made_there = false
   for _, value in ipairs(branch[write.at] and {} or values_of(list, write)) do
      if not branch[value.at] and value.slot ~= write.slot then return false end
      is_made_there = is_made_there or branch[value.at]
   end
   return branch[write.at] or is_made_there
end

--- Whether a flag only makes a branch run once, for the effect of a call in it.
---@param list table[]
---@param flag table its load
---@param branch table<integer, true>
---@return boolean
local function runs_once(list, flag, branch)
   local has_call = false
   for at, ins in ipairs(list) do
      if ins ~= flag and ins.slot == flag.slot and not ins.write
         or branch[at] and bytecode.returns(ins) and ins.op ~= "RET0" then
         return false
      end
      has_call = has_call or branch[at] and ins.op == "CALL" and ins.b == 1
   end
   return has_call and not has_key(flag.slot)
end

--- The writes of a branch that may fill what a test has missed. There are none unless one of them
--- writes the slot of the test.
---@param lists tidemill.Accesses
---@param list table[]
---@param load table that is tested
---@param branch table<integer, true>
---@param first integer the instruction with which the branch begins
---@return table[]
local function writes_of(lists, list, load, branch, first)
   local writes, is_stored = {}, false
   for _, ins in ipairs(list) do
      if ins.write and (has_key(ins.slot) or not has_key(load.slot)) and belongs(list, ins, branch)
         and not builds_on_old(lists, list, ins, first) then
         writes[#writes + 1], is_stored = ins, is_stored or ins.slot == load.slot
      end
   end
   return is_stored and writes or {}
end

--- Whether a branch, up to an instruction, uses nothing of the parameters but the key of its test.
---@param list table[]
---@param test table
---@param branch table<integer, true>
---@param last integer
---@return boolean
local function is_pure(list, test, branch, last)
   local known = {}
   add_key(list, test, known)
   for at = 1, last do
      if branch[at] and not uses_only(list, list[at], known) then return false end
   end
   return true
end

---@param list table[]
---@param writes table[]
---@return table[]
local function all_values_of(list, writes)
   local values = {}
   for _, write in ipairs(writes) do
      for _, value in ipairs(values_of(list, write)) do values[#values + 1] = value end
   end
   return values
end

--- Mark the writes of a lookup as fills, unless they surely keep state. The caller of a helper may
--- drop what tells a miss, and a function that prints may only log it.
---@param lists tidemill.Accesses
---@param frame tidemill.Frame
---@param lookup tidemill.Lookup
---@param branch table<integer, true>
local function judge_lookup(lists, frame, lookup, branch)
   local list, load, tests = lookup.list, lookup.test.takes[1], {}
   local function is_inside(ins) return branch[ins.at] end
   for at in pairs(branch) do tests[#tests + 1] = bytecode.is_test(list[at]) and list[at] or nil end
   local may_differ, differs = caches.differs(lookup)
   local may_vary, varies = caches.varies(lists, list, lookup.values, is_inside)
   if varies and has_key(load.slot) then return end
   if differs and not frame.caller and not summary.of(frame.callee.code):effects().prints then
      return
   end
   load.is_lookup = true
   for _, write in ipairs(lookup.writes) do
      write.fills = true
      write.is_doubted = may_differ or may_vary or caches.varies(lists, list, tests, is_inside)
   end
end

--- Mark the writes with which one branch of a test fills a cache, or sets something up.
---@param lists tidemill.Accesses
---@param frame tidemill.Frame
---@param test table
---@param first integer the instruction with which the branch begins
local function mark_fills(lists, frame, test, first)
   local list, load, branch, last = lists[frame], test.takes[1], {}, nil
   local others = reached(list, 1, function(ins, to) return ins ~= test or to ~= first end)
   for at in ipairs(list) do branch[at] = not others[at] or nil end
   local writes = writes_of(lists, list, load, branch, first)
   for _, write in ipairs(writes) do
      -- After `if key ~= last_key`, the variable that is compared is no result.
      local is_key = test.op:find("V$") and write.slot == load.slot
      if not is_key and stores_result(list, write, branch) then last = writes[#writes].at end
   end
   last = last or runs_once(list, load, branch) and #list
   if not (last and is_pure(list, test, branch, last)) then return end
   local lookup = { list = list, test = test, first = first, writes = writes,
      values = all_values_of(list, writes) }
   judge_lookup(lists, frame, lookup, branch)
end

-- Where a test goes on if it has not found a value: 1 is its jump, and 2 the code after that.
local MISSES = { IST = 2, ISTC = 2, ISF = 1, ISFC = 1, ISEQP = 1, ISNEP = 2, ISEQV = 2, ISNEV = 1 }

--- The first instructions of the branches in which a test may have missed.
---@param test table
---@return integer[]
local function misses_of(test)
   if not (MISSES[test.op] and test.takes[1]) then return {} end
   local is_flag = not test.op:find("V$") and not has_key(test.takes[1].slot) -- may begin as true
   return is_flag and bytecode.successors(test) or { test.at + MISSES[test.op] }
end

--- Whether a write empties a table that the function uses as a cache.
---@param list table[]
---@param write table
---@return boolean
local function evicts(list, write)
   if not (write.effect.clears or makes_table(values_of(list, write)[1])) then return false end
   for _, ins in ipairs(list) do
      if ins.fills and ins.slot ~= write.slot and begins(ins.slot, write.slot) then return true end
   end
   return false
end

--- Whether a variable only counts, so that the function knows when to empty a cache.
---@param list table[]
---@param write table
---@return boolean
local function counts_entries(list, write)
   local has_limit = false
   for at, ins in ipairs(list) do
      has_limit = has_limit or ins.write and evicts(list, ins)
      for _, load in ipairs(ins.takes) do
         local counts = ins.op == "ADDVN" and list[at + 1].slot == write.slot
         if load.slot == write.slot and not (counts or bytecode.is_test(ins)) then return false end
      end
   end
   return has_limit and write.write.how == "assigns to"
end

--- Whether a helper that gets nothing but captured tables computes a value, as for the setup. An
--- __index may get its key too, since it is called when a lookup has missed.
---@param lists tidemill.Accesses
---@param frame tidemill.Frame
---@param write table
---@return boolean
local function sets_up(lists, frame, write)
   local list, f = lists[frame], frame.callee.code
   local info = frame.caller and type(f) == "function" and debug.getinfo(f, "u")
   if not info or info.isvararg then return false end
   for register = frame.caller.ins.op:find("^TGET") and 2 or 0, info.nparams - 1 do
      if input_of(list, flow.parameter(list, register)) then return false end
   end
   write.is_doubted = caches.varies(lists, list, values_of(list, write))
   return not builds_on_old(lists, list, write, 1)
      and stores_result(list, write, flow.reached(list, 1))
end

-- --- the verdict ---

---@param lists tidemill.Accesses
---@param frame tidemill.Frame
---@param write table
---@return boolean
local function is_harmless(lists, frame, write)
   local is_class = write.op == "TSETS" and write.constant == "__index" and write.a == write.b
   if is_class or write.fills or write.effect.clears or evicts(lists[frame], write)
      or counts_entries(lists[frame], write) or sets_up(lists, frame, write) then
      return true
   end
   if not scratch.is_scratch(lists, write) then return false end
   write.leftovers = leftovers.are_read(lists, lists[frame], write)
   return write.leftovers ~= "surely"
end

--- Add the writes of a call that keep state: the first one for each variable. A line counts once,
--- even if a thousand closures have it.
---@param found tidemill.Access[]
---@param places table<string, true> of those
---@param lists tidemill.Accesses
---@param frame tidemill.Frame
local function add_states(found, places, lists, frame)
   local list, seen = lists[frame], {}
   for _, test in ipairs(list) do
      for _, first in ipairs(misses_of(test)) do mark_fills(lists, frame, test, first) end
   end
   for _, ins in ipairs(list) do
      local write = ins.write
      if write and not seen[write.name]
         and (places[write.place] or not is_harmless(lists, frame, ins)) then
         if not places[write.place] then found[#found + 1] = ins end
         seen[write.name], places[write.place] = true, true
      end
   end
end

---@param functions function[] that the engine calls
---@return tidemill.Access[] writes that keep state
---@return tidemill.Accesses
function M.find(functions)
   local calls, lists, found, places, has_write = {}, {}, {}, {}, false
   for i, f in ipairs(functions) do
      local effects = summary.of(f):effects()
      calls[i], has_write = effects.frames, has_write or effects.outer[1] ~= nil
   end
   if not has_write then return found, lists end
   for _, frames in ipairs(calls) do
      for _, frame in ipairs(frames) do
         lists[frame] = accesses.of(frame)
         for _, ins in ipairs(lists[frame]) do
            if ins.write then scratch.mark_clearing(lists[frame], ins) end
         end
      end
      scratch.mark_partial(lists, frames)
   end
   accesses.mark_written(lists)
   for _, frames in ipairs(calls) do
      for _, frame in ipairs(frames) do add_states(found, places, lists, frame) end
   end
   return found, lists
end

--- Whether a function keeps state in a global, and reads it in a later call.
---@type tidemill.IsState
local function is_state(f, global)
   local writes, lists = M.find { f }
   for _, ins in ipairs(writes) do
      if ins.write.id == global and scratch.is_read_later(lists, ins) then return true end
   end
   return false
end

--- The first edition's warnings, which are also about caches and scratch variables.
---@param plan table
---@return string[]
function M.warnings(plan) return captured.warnings(plan, is_state) end

--- T103, for the same changes.
---@param script table of tools/lint.lua
---@param report function
function M.changes(script, report)
   captured.each(script.plan, is_state, function(change)
      report("T103", change, captured.text_of(change))
   end)
end

--- Whether a cache is read as a whole, by a literal name, or at a key that may not have been looked
--- up. Keys are not followed through calls, so each function needs its own lookup.
---@param lists tidemill.Accesses
---@param write table that fills it
---@return boolean
local function is_read_elsewhere(lists, write)
   local cache = write.slot:match("^(.*/)%*/$")
   for _, list in pairs(lists) do
      for _, ins in ipairs(list) do
         local is_entry = ins.slot == write.slot
            or cache and ins.slot and not ins.is_preset and ins.slot:match("^(.*/).-/$") == cache
         if not ins.write and (is_entry or scratch.sees(ins, write))
            and not (is_entry and caches.is_looked_up(list, ins)) then
            return true
         end
      end
   end
   return false
end

--- T103, where a cache or a scratch list may be state.
---@param script table of tools/lint.lua, after M.states
---@param report function
function M.doubts(script, report)
   local lists = script.accesses
   local function doubt(write)
      report("T103", write, ("the captured variable %q looks like a cache, but rows may depend on "
         .. "when it was filled: each worker has its own copy, and a crash loses it; keep state "
         .. "with map_with_state (if it is meant, add -- lint: ignore T103)"):format(write.name))
   end
   for _, list in pairs(lists) do
      local looked_up = {}
      for _, ins in ipairs(list) do
         if ins.is_doubted then doubt(ins.write) end
         if ins.leftovers == "maybe" then
            report("T103", ins.write, LEFTOVERS:format(ins.write.name))
         end
         if ins.is_lookup then looked_up[ins.slot] = has_key(ins.slot) end
         if ins.fills and looked_up[ins.slot] and is_read_elsewhere(lists, ins) then
            doubt(ins.write)
         end
      end
   end
end

--- T103, where it is state.
---@param script table of tools/lint.lua; it gets the field `accesses`
---@param report function
function M.states(script, report)
   local functions = {}
   for _, operator in ipairs(script.plan.operators) do
      local runs = operator.needed and not operator.node.source and not operator.node.gets_batches
      for _, f in ipairs(runs and captured.functions_of(operator.node) or {}) do
         functions[#functions + 1] = f
      end
   end
   local writes, lists = M.find(functions)
   script.accesses = lists
   for _, ins in ipairs(writes) do
      report("T103", ins.write, captured.text_of(ins.write))
   end
end

return M
