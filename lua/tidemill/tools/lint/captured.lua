--- Tells state in a captured variable from its harmless uses, by the bytecode of one function.
---
--- State is read, and then written for the next call. A scratch variable is written first. A cache,
--- or a value that is set up on first use, is written only after a test has not found it.
local bytecode = require "tidemill.compile.bytecode"

local M = {}

local COMPUTES = { ADD = true, SUB = true, MUL = true }

--- The instructions of a function, each with its position as `at`. A global is treated as an
--- upvalue, with its name in place of a number.
---@param f function
---@return table[]
local function numbered(f)
   local list = bytecode.instructions(f)
   for i, ins in ipairs(list) do
      ins.at = i
      if ins.op == "GGET" then ins.op, ins.d = "UGET", ins.constant end
      if ins.op == "GSET" then ins.op, ins.a, ins.d = "USETV", ins.constant, ins.a end
   end
   return list
end

--- The captured variable from which an instruction's operand was read.
---@param list table[]
---@param ins table
---@param register integer
---@return integer? upvalue
---@return boolean? is_element
local function origin_of(list, ins, register)
   local from = bytecode.writer_of(list, ins.at, register)
   if not from then return nil end
   if from.op == "UGET" then return from.d, false end
   if from.op == "MOV" then return origin_of(list, from, from.d) end
   if from.op:find("^TGET") then return origin_of(list, from, from.b), true end
   return nil
end

---@param list table[]
---@param ins table
---@return integer? upvalue that the instruction assigns to, or writes into
local function target_of(list, ins)
   if ins.op:find("^USET") then return ins.a end
   if not ins.op:find("^TSET[VSB]") then return nil end
   local upvalue, is_element = origin_of(list, ins, ins.b)
   return not is_element and upvalue or nil
end

--- Whether the function reads what an earlier call has written with this instruction.
---@param list table[]
---@param write table
---@return boolean
local function is_read_first(list, write)
   for i = 1, write.at - 1 do
      local ins = list[i]
      if ins.upvalue == write.upvalue then return false end
      local read = write.is_element and ins.op:find("^TGET") and origin_of(list, ins, ins.b)
         or not write.is_element and ins.op == "UGET" and ins.d
      if read == write.upvalue then return true end
   end
   return false
end

---@param jump table
---@return integer position
local function goal_of(jump) return jump.at + 1 + jump.d - 0x8000 end

--- Whether a test decides if a later write happens, or gives it its value, as in `x = x or f()`.
---@param list table[]
---@param test table
---@param write table
---@return boolean
local function decides(list, test, write)
   local goal = goal_of(list[test.at + 1])
   local last, value = list[goal - 1], write.value
   if goal > write.at or last.op:find("^RET") or last.op:find("^CALLM?T") then return true end
   if last.op == "JMP" and goal_of(last) > write.at then return true end
   return value ~= nil and value.at > test.at and value.at < goal
end

--- Whether an instruction tests one of the changed variables, as a cache does. `x > largest` is no
--- such test, but an entry's age may be compared.
---@param list table[]
---@param test table
---@param changed table<integer, boolean>
---@return boolean
local function is_lookup(list, test, changed)
   local op = test.op
   local is_order = op:find("^IS[LG]")
   local registers = op:find("^IS[TF]C?$") and { test.d }
      or (is_order or op:find("^IS..V$")) and { test.a, test.d }
      or op:find("^IS..[SNP]$") and { test.a }
   for _, register in ipairs(registers or {}) do
      local upvalue, is_element = origin_of(list, test, register)
      if changed[upvalue] and (is_element or not is_order) then return true end
   end
   return false
end

--- Whether a write is `t[k] = t[k] + x`, or `seen[k] = true`.
---@param list table[]
---@param write table
---@return boolean
local function collects(list, write)
   local value = write.op == "TSETV" and write.value
   if not value then return false end
   if value.op == "KPRI" then return value.d == 2 and list[value.at - 2].op ~= "KPRI" end
   return COMPUTES[value.op:sub(1, 3)] and origin_of(list, value, value.b) == write.upvalue or false
end

--- Whether a function only remembers the value that it compares. A cache would also keep a result.
---@param list table[]
---@param test table
---@param write table
---@return boolean
local function notes_changes(list, test, write)
   for _, ins in ipairs(list) do
      if ins.upvalue and ins ~= write then return false end
   end
   local is_copy = not write.value or write.value.op:find("^TGET") or write.value.op == "MOV"
   return is_copy and test.op:find("^IS..V$") ~= nil
end

---@param list table[]
---@param write table
---@param changed table<integer, boolean>
---@return boolean
local function is_state(list, write, changed)
   if not is_read_first(list, write) then return false end
   if collects(list, write) then return true end
   for i = 1, write.at - 1 do
      if is_lookup(list, list[i], changed) and decides(list, list[i], write) then
         return notes_changes(list, list[i], write)
      end
   end
   return true
end

---@param f function
---@return table[] instructions that write state, with `upvalue` and `is_element`
function M.find(f)
   local list, changed, found = numbered(f), {}, {}
   for i, ins in ipairs(list) do
      ins.upvalue = target_of(list, ins)
      if ins.upvalue then
         changed[ins.upvalue], ins.is_element = true, ins.op:find("^TSET") ~= nil
         local register = ins.is_element and ins.a or ins.op == "USETV" and ins.d
         ins.value = bytecode.writer_of(list, i, register)
      end
   end
   for _, ins in ipairs(list) do
      if ins.upvalue and is_state(list, ins, changed) then found[#found + 1] = ins end
   end
   return found
end

---@param how string
---@param name string of the variable
---@return string
function M.text_of(how, name)
   return ("%s the captured variable %q: each worker has its own copy, and a crash loses it; keep "
      .. "state with map_with_state"):format(how, name)
end

--- T103, where it is no cache.
---@param script table of tools/lint.lua
---@param report function
function M.states(script, report)
   for _, f in ipairs(script.functions) do
      for _, write in ipairs(M.find(f)) do
         report("T103", write, M.text_of(write.is_element and "writes into" or "assigns to",
            type(write.upvalue) == "string" and write.upvalue
               or debug.getupvalue(f, write.upvalue + 1)))
      end
   end
end

return M
