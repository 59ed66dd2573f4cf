--- Checks a function of map_with_state by its bytecode: does it call update() or remove() on every
--- path on which it may have changed the table from get()? Then a call that only reads a large
--- state costs nothing more (state.lua). If in doubt, the answer is no.
local M = {}

local jutil = require "jit.util"
local band, rshift = bit.band, bit.rshift

-- Kinds of operands, and kinds of metamethods that an instruction can call. They are numbers of
-- LuaJIT's lj_bc.h and lj_obj.h.
local DST, VAR, STR, FUNCTION, JUMP, NEWINDEX, CALL = 1, 3, 10, 12, 13, 1, 9
local STATE = 2 -- the register of the third parameter
local STEPS_MAX = 2000 -- instructions; a longer function is not checked
local METHODS = {
   get = "looks", exists = "looks", wake_at = "looks", update = "updates", remove = "updates",
}

local PROPERTIES = { timing_out = true, woke_at = true, woke_for = true, time = true }

local function last_opcode(f)
   local pc = 1
   while jutil.funcbc(f, pc + 1) do pc = pc + 1 end
   return band(jutil.funcbc(f, pc), 0xff)
end

local RETURNS = {
   [last_opcode(function() end)] = true, [last_opcode(function(a) return a end)] = true,
   [last_opcode(function(a, b) return a, b end)] = true,
   [last_opcode(function(f) return 1, f() end)] = true,
   [last_opcode(function(f) return f() end)] = true,
   [last_opcode(function(f) return f(f()) end)] = true,
}
local TGETS = band(jutil.funcbc(function(t) return t.x end, 1), 0xff)
local MOV = band(jutil.funcbc(function(_, b) local c = b return c, b end, 1), 0xff)

--- Read an instruction. @return table? step with its operands, table kinds of the operands
local function read(f, pc)
   local ins, mode = jutil.funcbc(f, pc)
   if not ins then return nil end
   local kinds = { band(mode, 7), band(rshift(mode, 3), 15), band(rshift(mode, 7), 15) }
   local step = { op = band(ins, 0xff), a = band(rshift(ins, 8), 0xff), meta = rshift(mode, 11) }
   step.b, step.c = rshift(ins, 24), band(rshift(ins, 16), 0xff)
   if kinds[2] == 0 then step.c = rshift(ins, 16) end
   return step, kinds
end

--- Read an instruction, and find what it sets, reads and jumps to.
local function decode(f, pc)
   local step, kinds = read(f, pc)
   if not step then return nil end
   for i, register in ipairs { step.a, step.b, step.c } do
      step.reads_state = step.reads_state or kinds[i] == VAR and register == STATE
   end
   step.sets = kinds[1] == DST and step.a or nil
   step.makes_function = kinds[3] == FUNCTION
   if kinds[3] == JUMP then step.target = pc + step.c - 0x7fff end
   if step.op == TGETS and kinds[3] == STR and step.b == STATE then
      step.field = jutil.funck(f, -step.c - 1)
      step.method = METHODS[step.field]
   end
   return step
end

--- Whether the function uses the state only to call its methods, such as state:get().
local function keeps_to_methods(code)
   for pc, step in ipairs(code) do
      local is_self = step.op == MOV and (code[pc + 1] and code[pc + 1].method
         or code[pc - 1] and code[pc - 1].method)
      local is_known = step.method or PROPERTIES[step.field] or is_self
      if step.sets == STATE or step.makes_function or step.reads_state and not is_known then
         return false
      end
   end
   return true
end

--- What a call does to the state. This is known if its register got a method before, and only one
--- path leads from there to the call.
local function method_of(code, targets, pc)
   for at = pc - 1, 1, -1 do
      if targets[at + 1] then return nil end
      if code[at].sets == code[pc].a then return code[at].method end
      if code[at].meta == CALL and code[at].a <= code[pc].a then return nil end
   end
end

-- What may have happened to the table at an instruction.
local NOT_GOT, GOT, WRITTEN = 0, 1, 2

--- What is known after an instruction; nil if it updates the state, which ends the search on this
--- path.
local function after(step, method, known)
   if method == "updates" then return nil end
   if method == "looks" then return math.max(known, GOT) end
   local may_write = step.meta == CALL or step.meta == NEWINDEX
   return known ~= NOT_GOT and may_write and WRITTEN or known
end

--- Whether a path leads from an instruction to the function's end with a changed table.
local function loses_a_write(code, targets, pc, known, seen)
   local step, place = code[pc], pc * 4 + known
   if seen[place] then return false end
   seen[place] = true
   known = after(step, step.meta == CALL and method_of(code, targets, pc), known)
   if not known then return false end
   if RETURNS[step.op] then return known == WRITTEN end
   return loses_a_write(code, targets, pc + 1, known, seen)
      or step.target and loses_a_write(code, targets, step.target, known, seen)
end

function M.updates_what_it_writes(f)
   local info, code, targets = jutil.funcinfo(f), {}, {}
   if not info.proto or info.isvararg or info.params < 3 or info.bytecodes > STEPS_MAX then
      return false
   end
   repeat
      local step = decode(f, #code + 1)
      code[#code + 1] = step
      if step and step.target then targets[step.target] = true end
   until not step
   return keeps_to_methods(code) and not loses_a_write(code, targets, 1, NOT_GOT, {})
end

return M
