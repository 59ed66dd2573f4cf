--- Tells state in a captured variable from its harmless uses. Each write is state, unless it is:
---
---     scratch   no call reads what an earlier call has left
---     a cache   a lookup has missed, and the value is computed from the lookup's key alone
---     a setup   the same without a key
local bytecode = require "tidemill.analysis.bytecode"
local captured = require "tidemill.compile.captured"
local flow = require "tidemill.analysis.flow"

local M = {}

local makes_table, origins = bytecode.makes_table, flow.origins

local LOOP_ENDS = { FORI = "FORL", ISNEXT = "ITERN" }

---@param text string
---@param start string
---@return boolean
local function begins(text, start) return text:sub(1, #start) == start end

---@param slot string
---@return boolean
local function has_key(slot) return slot:find("[*#]/") ~= nil end

--- Like flow.reached, but a numeric loop counts as running at least once.
---@param list table[]
---@param first integer
---@param goes_on fun(ins: table, to: integer): boolean
---@return table<integer, true>
local function reached(list, first, goes_on)
   return flow.reached(list, first, function(ins, to)
      return not (ins.op == "FORI" and to == ins.goal) and goes_on(ins, to)
   end)
end

--- The instructions that may have made the value of a write.
---@param list table[]
---@param write table
---@return table[] none for a constant or a call
local function values_of(list, write)
   if write.op == "USETV" then return origins(list, write, write.d) end
   return write.op:find("^[TG]SET") and origins(list, write, write.a) or {}
end

--- Mark a loop that only sets each element to nil as a table.clear at its beginning.
---@param list table[]
---@param write table
local function mark_clearing(list, write)
   local at = write.at
   local head = list[at - 3] or write
   local is_body = LOOP_ENDS[head.op] == list[at + 1].op
   if not (is_body and list[at - 1].op == "KPRI" and list[at - 1].d == 0) then return end
   for i = head.at - 1, 2, -1 do
      local ins, before = list[i], list[i - 1]
      if (ins.op == "LEN" or ins.op == "CALL") and before.slot == list[at - 2].slot then
         ins.slot, ins.name, ins.how, ins.clears = before.slot, write.name, write.how, true
         write.slot, write.how = nil, nil
         return
      end
   end
end

--- Give each access of a function `takes`: the loads whose values it uses as a whole.
---@param f function
---@param list table[]
local function describe(f, list)
   for _, ins in ipairs(list) do
      if ins.how then mark_clearing(list, ins) end
      if ins.op == "UGET" then ins.value = select(2, debug.getupvalue(f, ins.d + 1)) end
      ins.takes = {}
      for i, register in ipairs(ins.op == "MOV" and {} or ins.reads) do
         local is_indexed = i == 1 and ins.op:find("^T[GS]ET")
         ins.takes[#ins.takes + 1] = not is_indexed and captured.load_of(list, ins, register) or nil
      end
   end
end

-- --- scratch variables ---

--- Whether an instruction can see what a write has left.
---@param ins table
---@param write table
---@return boolean
local function sees(ins, write)
   if ins.slot == write.slot and not ins.how then return true end
   if ins.clears or ins.op:find("^ITER") or bytecode.is_test(ins) then return false end
   for _, load in ipairs(ins.takes) do
      if load.slot ~= write.slot and begins(write.slot, load.slot) then return true end
   end
   return false
end

--- Whether an instruction that may run before a write meets what that has left in an earlier call.
---@param list table[]
---@param ins table
---@param write table
---@return boolean
local function meets(list, ins, write)
   -- A loop that fills a list may not run at all, but then the function knows its length.
   local is_filled = write.slot:find("#/$") and list[write.at] == write and ins.at > write.at
      and ins.slot ~= write.slot
   return ins == write or sees(ins, write) and not is_filled
end

--- Whether an instruction replaces what a write has left. Another computed key does not.
---@param ins table
---@param write table
---@return boolean
local function replaces(ins, write)
   return ins.how ~= nil and begins(write.slot, ins.slot) and not ins.slot:find("%*/$")
end

--- Whether a function, from an instruction on, may meet what a write has left in an earlier call.
---@param lists table<function, table[]> of all functions
---@param list table[]
---@param write table
---@param first integer
---@param open table<table, true> the functions that are being followed
---@return table? instruction the first that does
---@return boolean? always_replaces
local function find_old_read(lists, list, write, first, open)
   local found, may_keep = nil, false
   local function goes_on(ins)
      if replaces(ins, write) then return false end
      local helper, reads, has_replaced = lists[ins.value], nil, nil
      if helper and not open[helper] then
         reads, has_replaced = find_old_read(lists, helper, write, 1, open)
      end
      if ins.at >= first and (reads or meets(list, ins, write)) then
         found = found and found.at < ins.at and found or ins
      end
      return not has_replaced
   end
   open[list] = true
   for at in pairs(reached(list, first, goes_on)) do
      if bytecode.returns(list[at]) then may_keep = goes_on(list[at]) or may_keep end
   end
   open[list] = nil
   return found, not may_keep
end

---@param lists table<function, table[]>
---@param roots table<function, table[]> the same, of those that no other function captures
---@param write table
---@return boolean
local function is_scratch(lists, roots, write)
   for _, list in pairs(roots) do
      if find_old_read(lists, list, write, 1, {}) then return false end
   end
   -- What no worker reads is meant for another Lua state, which will not see it.
   for _, list in pairs(lists) do
      for _, ins in ipairs(list) do
         if sees(ins, write) then return true end
      end
   end
   return false
end

-- --- caches and setups ---

--- The name of the parameter, or of its field, that an instruction gives.
---@param list table[]
---@param ins table
---@return string?
local function input_of(list, ins)
   if ins.op == "PARAM" or ins.op == "VARG" then return ins.op .. ins.a end
   local from = ins.op == "TGETS" and origins(list, ins, ins.b) or {}
   local base = #from == 1 and input_of(list, from[1])
   return base and base .. "." .. ins.constant or nil
end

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
      for _, origin in ipairs(origins(list, ins, register)) do
         local input = input_of(list, origin)
         -- One call may return both a key and a value.
         local name = input or origin.at .. ":" .. select(2, flow.origin(list, ins, register))
         if not known[name] and not (is_in_call and origin.op == "PARAM") then
            known[name] = true
            if not input then add_key(list, origin, known, is_in_call or may_lose(list, origin)) end
         end
      end
   end
end

--- Whether an instruction uses nothing of the parameters but what is known.
---@param list table[]
---@param ins table
---@param known table<string, true> grows
---@return boolean
local function uses_only(list, ins, known)
   if input_of(list, ins) then return true end -- its use decides
   for _, register in ipairs(ins.reads) do
      for _, origin in ipairs(origins(list, ins, register)) do
         local input = input_of(list, origin)
         local name = input or origin.at .. ":" .. select(2, flow.origin(list, ins, register))
         while input and not known[name] and name:find(".", 1, true) do
            name = name:match("^(.*)%.")
         end
         if not known[name] then
            known[name] = not input or nil
            if input or not uses_only(list, origin, known) then return false end
         end
      end
   end
   return true
end

--- Whether a write, or the code from `first` up to it, uses what an earlier call has written.
---@param lists table<function, table[]>
---@param list table[]
---@param write table
---@param first integer
---@return boolean
local function builds_on_old(lists, list, write, first)
   local read = find_old_read(lists, list, write, first, {})
   return read ~= nil and (read.at < write.at or read == write and write.appends == true)
end

--- Whether a function fills the new table that a write stores. If not, other code will change it.
---@param list table[]
---@param write table
---@param made table the instruction that makes the table
---@return boolean
local function gets_filled(list, write, made)
   for _, ins in ipairs(list) do
      if ins.how and ins.slot ~= write.slot and begins(ins.slot, write.slot)
         or ins.op:find("^TSET[VSB]") and flow.origin(list, ins, ins.b) == made
         or ins.op:find("^CALL") and (origins(list, ins, ins.a)[1] or ins).constant == "insert"
         and flow.origin(list, ins, ins.a + 2) == made then
         return true
      end
   end
   return false
end

--- Whether a write stores a result, and not just a mark such as `true` or the key itself.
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
   if value.op:find("^K") or input_of(list, value) then return false end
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
      if ins ~= flag and ins.slot == flag.slot and not ins.how
         or branch[at] and bytecode.returns(ins) and ins.op ~= "RET0" then
         return false
      end
      has_call = has_call or branch[at] and ins.op == "CALL" and ins.b == 1
   end
   return has_call and not has_key(flag.slot)
end

--- The writes of a branch that may fill what a test has missed. There are none unless one of them
--- writes the slot of the test.
---@param lists table<function, table[]>
---@param list table[]
---@param load table that is tested
---@param branch table<integer, true>
---@param first integer the instruction with which the branch begins
---@return table[]
local function writes_of(lists, list, load, branch, first)
   local writes, is_stored = {}, false
   for _, ins in ipairs(list) do
      if ins.how and (has_key(ins.slot) or not has_key(load.slot)) and belongs(list, ins, branch)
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

--- Mark the writes with which one branch of a test fills a cache, or sets something up.
---@param lists table<function, table[]>
---@param list table[]
---@param test table
---@param first integer the instruction with which the branch begins
local function mark_fills(lists, list, test, first)
   local load, branch, last = test.takes[1], {}, nil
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
   for _, write in ipairs(writes) do write.fills = true end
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
   if not (write.clears or makes_table(values_of(list, write)[1] or write)) then return false end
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
      has_limit = has_limit or ins.how and evicts(list, ins)
      for _, load in ipairs(ins.takes) do
         local counts = ins.op == "ADDVN" and list[at + 1].slot == write.slot
         if load.slot == write.slot and not (counts or bytecode.is_test(ins)) then return false end
      end
   end
   return has_limit and write.how == "assigns to"
end

--- Whether a function without parameters computes a value, as a helper for the setup does.
---@param lists table<function, table[]>
---@param f function
---@param write table
---@return boolean
local function sets_up(lists, f, write)
   local list, info = lists[f], debug.getinfo(f, "u")
   if info.nparams > 0 or info.isvararg then return false end
   return not builds_on_old(lists, list, write, 1)
      and stores_result(list, write, flow.reached(list, 1))
end

---@param lists table<function, table[]>
---@param roots table<function, table[]>
---@param f function
---@param write table
---@return boolean
local function is_harmless(lists, roots, f, write)
   return write.fills or write.clears or evicts(lists[f], write) or counts_entries(lists[f], write)
      or not roots[f] and sets_up(lists, f, write) or is_scratch(lists, roots, write)
end

--- The writes of one function that keep state: the first one for each variable.
---@param lists table<function, table[]>
---@param roots table<function, table[]>
---@param f function
---@return table[]
local function states_of(lists, roots, f)
   local list, found, seen = lists[f], {}, {}
   for _, test in ipairs(list) do
      for _, first in ipairs(misses_of(test)) do mark_fills(lists, list, test, first) end
   end
   for _, write in ipairs(list) do
      if write.how and not seen[write.name] and not is_harmless(lists, roots, f, write) then
         found[#found + 1], seen[write.name] = write, true
      end
   end
   return found
end

---@param functions function[] with all that they capture
---@return table<function, tidemill.Access[]?> writes that keep state
function M.find(functions)
   local lists, roots, found, has_write = {}, {}, {}, false
   for _, f in ipairs(functions) do
      lists[f] = captured.accesses(f)
      roots[f] = lists[f]
      for _, ins in ipairs(lists[f]) do has_write = has_write or ins.how ~= nil end
   end
   if not has_write then return found end
   for f, list in pairs(lists) do
      describe(f, list)
      for _, ins in ipairs(list) do
         if lists[ins.value] and ins.value ~= f then roots[ins.value] = nil end
      end
   end
   for _, f in ipairs(functions) do found[f] = states_of(lists, roots, f) end
   return found
end

--- T103, where it is state.
---@param script table of tools/lint.lua
---@param report function
function M.states(script, report)
   for _, writes in pairs(M.find(script.functions)) do
      for _, write in ipairs(writes) do report("T103", write, captured.text_of(write)) end
   end
end

return M
