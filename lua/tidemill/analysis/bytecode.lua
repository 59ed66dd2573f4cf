--- Decodes the bytecode of functions, without running them. No other module reads instructions.
local collections = require "tidemill.values.collections"
local jutil = require "jit.util"
local vmdef = require "jit.vmdef"

local band, rshift = bit.band, bit.rshift

local M = {}

---@class tidemill.Instruction
---@field op string
---@field a integer
---@field b integer
---@field c integer
---@field d integer the wide operand, in place of b and c
---@field at integer its number in the function
---@field path string
---@field line integer
---@field constant any the name of a global or a field, the text that it loads, or a prototype
---@field literal any any other constant: a number, a text to compare with, the template of a table
---@field goal integer? the instruction that it may jump to
---@field registers table<string, true> the operands that name registers, such as "a"
---@field reads integer[] the registers that it reads. An indexed table or a callee comes first
---@field is_open boolean? the last of `reads` stands for all results of a call
---@field first integer? the first register that it writes
---@field last integer? the last one; a call overwrites all above its own

local NAMES = {}
for name in vmdef.bcnames:gmatch("......") do NAMES[#NAMES + 1] = name:match("%S+") end

--- The numbers of instructions, by their names.
M.NUMBERS = {}
for i, name in ipairs(NAMES) do M.NUMBERS[name] = i - 1 end

-- Kinds of operands, of LuaJIT's lj_bc.h. Those from DST to RBASE are registers.
local NONE, DST, VAR, RBASE, NUM, STR, JUMP = 0, 1, 3, 4, 9, 10, 13
local REGISTER_MAX = 255

local set_of = collections.set_of
local HAS_CONSTANT = set_of "FNEW GGET GSET KSTR TGETS TSETS"
local IS_OPEN = set_of "CALLM CALLMT RETM TSETM"
local GIVES_MANY = set_of "CALL CALLM ITERC ITERN VARG"
local RETURNS = set_of "RET RET0 RET1 RETM CALLT CALLMT"
local ALWAYS_JUMPS = set_of "JMP UCLO ISNEXT"
local TESTS = set_of "ISLT ISGE ISLE ISGT ISEQV ISNEV ISEQS ISNES ISEQN ISNEN ISEQP ISNEP \z
   ISTC ISFC IST ISF"

--- The registers in a row that an instruction reads without naming each.
---@param ins tidemill.Instruction
---@return integer first
---@return integer last
local function range_read(ins)
   local op, a = ins.op, ins.a
   if op:find("^CALL") then return a + 2, a + ins.c + (ins.is_open and 2 or 0) end
   if op:find("^RET") then return a, a + ins.d - (ins.is_open and 0 or 2) end
   if op == "CAT" then return ins.b, ins.c end
   if op == "TSETM" then return a - 1, a end
   if op == "FORI" then return a, a + 2 end
   if op == "ITERC" or op == "ITERN" then return a - 3, a - 1 end
   return 1, 0
end

---@param ins tidemill.Instruction
---@return integer? first register that it writes without naming each
---@return integer? last
local function range_written(ins)
   if GIVES_MANY[ins.op] then return ins.a, REGISTER_MAX end
   if ins.op == "KNIL" then return ins.a, ins.d end
   if ins.op == "FORI" then return ins.a + 3, ins.a + 3 end
   return nil, nil
end

---@param f tidemill.Code
---@param ins tidemill.Instruction
---@param name string of an operand
---@param kind integer
local function add_operand(f, ins, name, kind)
   local value = ins[name]
   if kind == DST then ins.first, ins.last = value, value end
   if kind == VAR then table.insert(ins.reads, value) end
   if kind == JUMP then
      ins.goal = ins.at + 1 + value - 0x8000
   elseif kind >= NUM then
      local constant = jutil.funck(f, kind >= STR and -value - 1 or value)
      ins[HAS_CONSTANT[ins.op] and "constant" or "literal"] = constant
   elseif kind >= DST and kind <= RBASE then
      ins.registers[name] = true
   end
end

---@param f tidemill.Code
---@param at integer
---@param path string
---@return tidemill.Instruction
local function decode(f, at, path)
   local word, mode = assert(jutil.funcbc(f, at))
   local op, d, kind_b = NAMES[band(word, 0xff) + 1], rshift(word, 16), band(rshift(mode, 3), 15)
   local ins = {
      op = op, a = band(rshift(word, 8), 0xff), b = rshift(word, 24), c = band(d, 0xff), d = d,
      at = at, path = path, line = jutil.funcinfo(f, at).currentline, is_open = IS_OPEN[op],
      registers = {}, reads = {},
   }
   if op:find("^CALL") then ins.reads[1] = ins.a end
   ins.first, ins.last = range_written(ins)
   add_operand(f, ins, "b", kind_b)
   add_operand(f, ins, "a", band(mode, 7))
   add_operand(f, ins, kind_b == NONE and "d" or "c", band(rshift(mode, 7), 15))
   local first, last = range_read(ins)
   for register = first, last do table.insert(ins.reads, register) end
   return ins
end

--- The places at which LuaJIT has patched a function, since it compiled a trace there or gave up.
---@param f tidemill.Code
---@return {at: integer, trace: integer?}[] marks `at` is 0 for the function's head
function M.marks(f)
   local list = {}
   for at = 0, (jutil.funcinfo(f).bytecodes or 0) - 1 do
      local word = assert(jutil.funcbc(f, at))
      local mark, op = NAMES[band(word, 0xff) + 1]:match("^([IJ])(.*)")
      if op == "FORL" or op == "ITERL" or op == "LOOP" or op == "FUNCF" or op == "FUNCV" then
         list[#list + 1] = { at = at, trace = mark == "J" and rshift(word, 16) or nil }
      end
   end
   return list
end

--- The instructions of a function with LuaJIT's patches. Stored hashes are made of these.
---@param f tidemill.Code
---@return tidemill.Instruction[] list empty for a function of C
function M.as_patched(f)
   local info, list = jutil.funcinfo(f), {}
   for at = 1, (info.bytecodes or 0) - 1 do list[at] = decode(f, at, info.source:sub(2)) end
   return list
end

--- The instructions of a function as it was compiled, whether or not it has run since.
---@param f tidemill.Code
---@return tidemill.Instruction[] list a new one; empty for a function of C
function M.instructions(f)
   local unpatched = M.marks(f)[1] and loadstring(string.dump(f))
   return M.as_patched(unpatched or f)
end

--- Call visit(instructions) for a function and all functions that are written inside of it.
---@param f tidemill.Code
---@param visit fun(list: tidemill.Instruction[], f: tidemill.Code)
---@param read function? M.as_patched; by default M.instructions
function M.each_function(f, visit, read)
   local list = (read or M.instructions)(f)
   visit(list, f)
   for _, ins in ipairs(list) do
      if ins.op == "FNEW" then M.each_function(ins.constant, visit, read) end
   end
end

--- The globals that a function, or one written inside it, reads or assigns to.
---@param f tidemill.Code
---@return table<string, true>
function M.globals(f)
   local names = {}
   M.each_function(f, function(list)
      for _, ins in ipairs(list) do
         if ins.op == "GGET" or ins.op == "GSET" then names[ins.constant] = true end
      end
   end)
   return names
end

--- Whether a function itself has a text among its constants. Nothing is decoded for that.
---@param f function
---@param text string
---@return boolean
function M.has_constant(f, text)
   for i = 1, jutil.funcinfo(f).gcconsts or 0 do
      if jutil.funck(f, -i) == text then return true end
   end
   return false
end

--- Returns a list of f and all functions of the script that it captured, directly or not.
---@param f any
---@param seen table<function, true>? functions that are left out; the found ones are added
---@param list function[]? is continued
---@return function[]
function M.reach(f, seen, list)
   seen, list = seen or {}, list or {}
   local is_in_file = type(f) == "function" and debug.getinfo(f, "S").source:sub(1, 1) == "@"
   if not is_in_file or seen[f] then return list end
   seen[f] = true
   list[#list + 1] = f
   for i = 1, debug.getinfo(f, "u").nups do
      M.reach(select(2, debug.getupvalue(f, i)), seen, list)
   end
   return list
end

--- Whether an instruction may give a register a value.
---@param ins tidemill.Instruction
---@param register integer
---@return boolean
function M.writes(ins, register)
   return ins.first ~= nil and ins.first <= register and register <= ins.last
end

---@param ins tidemill.Instruction
---@return boolean
function M.returns(ins) return RETURNS[ins.op] == true end

--- Whether an instruction decides if the jump after it is taken.
---@param ins tidemill.Instruction
---@return boolean
function M.is_test(ins) return TESTS[ins.op] == true end

---@param ins tidemill.Instruction?
---@return boolean
function M.makes_table(ins) return ins ~= nil and (ins.op == "TNEW" or ins.op == "TDUP") end

--- Whether an instruction fetches a method, as in `s:lower()`, and not a field.
---@param list tidemill.Instruction[]
---@param ins tidemill.Instruction
---@return boolean
function M.gets_method(list, ins)
   local move = list[ins.at - 1] or ins
   return ins.op == "TGETS" and move.op == "MOV" and move.d == ins.b and move.a > ins.a
end

--- The instructions that can run right after one.
---@param ins tidemill.Instruction
---@return integer[]
function M.successors(ins)
   if RETURNS[ins.op] then return {} end
   if ALWAYS_JUMPS[ins.op] then return { ins.goal } end
   if TESTS[ins.op] then return { ins.at + 1, ins.at + 2 } end
   return { ins.at + 1, ins.op ~= "LOOP" and ins.goal or nil }
end

--- The small integer that an instruction loads.
---@param ins tidemill.Instruction
---@return integer?
function M.short_of(ins)
   if ins.op ~= "KSHORT" then return nil end
   return ins.d < 0x8000 and ins.d or ins.d - 0x10000
end

return M
