--- Reads the bytecode of a script's functions, without running them.
local jutil = require "jit.util"
local vmdef = require "jit.vmdef"

local band, rshift = bit.band, bit.rshift

local M = {}

local NAMES = {}
for name in vmdef.bcnames:gmatch("......") do NAMES[#NAMES + 1] = name:match("%S+") end

--- The numbers of instructions, by their names.
M.NUMBERS = {}
for i, name in ipairs(NAMES) do M.NUMBERS[name] = i - 1 end

-- Instructions whose D names a constant of the function; in TGETS and TSETS it is C.
local CONSTANT = { FNEW = true, GGET = true, GSET = true, KSTR = true }

--- The instructions of a function, or of a prototype.
---@return table list of {op=, a=, b=, c=, d=, constant=, path=, line=, at = its number}
function M.instructions(f)
   local source = jutil.funcinfo(f).source
   if not source then return {} end -- a function of C
   local list, pc, path = {}, 1, source:sub(2)
   while true do
      local ins = jutil.funcbc(f, pc)
      if not ins then return list end
      local op = NAMES[band(ins, 0xff) + 1]
      local d = rshift(ins, 16)
      local one = {
         op = op, a = band(rshift(ins, 8), 0xff), b = rshift(ins, 24), c = band(d, 0xff),
         d = d, path = path, line = jutil.funcinfo(f, pc).currentline, at = pc,
      }
      if CONSTANT[op] then one.constant = jutil.funck(f, -d - 1) end
      if op == "TGETS" or op == "TSETS" then one.constant = jutil.funck(f, -one.c - 1) end
      list[pc] = one
      pc = pc + 1
   end
end

--- Call visit(instructions) for a function and all functions that are written inside of it.
function M.each_function(f, visit)
   local list = M.instructions(f)
   visit(list)
   for _, ins in ipairs(list) do
      if ins.op == "FNEW" then M.each_function(ins.constant, visit) end
   end
end

local function is_of_script(value)
   return type(value) == "function" and debug.getinfo(value, "S").source:sub(1, 1) == "@"
end

--- Returns a list of f and all functions of the script that it captured, directly or not.
---@param seen table? functions that are left out; the found ones are added
function M.reach(f, seen, list)
   seen, list = seen or {}, list or {}
   if not is_of_script(f) or seen[f] then return list end
   seen[f] = true
   list[#list + 1] = f
   for i = 1, debug.getinfo(f, "u").nups do
      M.reach(select(2, debug.getupvalue(f, i)), seen, list)
   end
   return list
end

-- These do not write to register A.
local KEEPS_A = {
   GSET = true, JMP = true, LOOP = true, ILOOP = true, JLOOP = true, UCLO = true, ISF = true,
   IST = true, TSETV = true, TSETS = true, TSETB = true, TSETM = true, TSETR = true, USETV = true,
   USETS = true, USETN = true, USETP = true, RET = true, RET0 = true, RET1 = true, RETM = true,
}

--- Whether an instruction gives its register A a value.
function M.writes(ins)
   return not (KEEPS_A[ins.op] or ins.op:find("^IS[LGEN]") or ins.op:find("^FUNC"))
end

--- The last instruction before number i that wrote to a register.
function M.writer_of(list, i, register)
   repeat i = i - 1 until i < 1 or list[i].a == register and M.writes(list[i])
   return list[i]
end

--- Like M.writer_of, but copies are passed over.
---@param list table[]
---@param ins table
---@param register integer
---@return table? writer nil for a parameter
---@return integer register that the writer, or the parameter, has
function M.origin(list, ins, register)
   local writer = M.writer_of(list, ins.at, register)
   if writer and writer.op == "MOV" then return M.origin(list, writer, writer.d) end
   return writer, register
end

---@param jump table
---@return integer number of the instruction that it jumps to
function M.goal_of(jump) return jump.at + 1 + jump.d - 0x8000 end

---@param ins table
---@return boolean
function M.returns(ins) return ins.op:find("^RET") ~= nil or ins.op:find("^CALLM?T") ~= nil end

--- Whether an instruction decides if the jump after it is taken.
---@param ins table
---@return boolean
function M.is_test(ins) return ins.op:find("^IS[LGENTF]") ~= nil and ins.op ~= "ISNEXT" end

--- The instructions that can run right after one. A numeric loop counts as running at least once.
---@param ins table
---@return integer[]
function M.successors(ins)
   local op = ins.op
   if op == "JMP" or op == "UCLO" or op == "ISNEXT" then return { M.goal_of(ins) } end
   if op:find("FORL$") or op:find("ITERL$") then return { ins.at + 1, M.goal_of(ins) } end
   if M.is_test(ins) then return { ins.at + 1, ins.at + 2 } end
   return M.returns(ins) and {} or { ins.at + 1 }
end

---@param ins table
---@param register integer
---@return boolean
local function fills(ins, register)
   local op = ins.op
   if op == "KNIL" then return register >= ins.a and register <= ins.d end
   if op:find("FOR[IL]$") then return op:find("I$") ~= nil and register == ins.a + 3 end
   if op:find("^CALL") or op:find("^ITER[CN]") or op == "VARG" then return register >= ins.a end
   return ins.a == register and M.writes(ins) and not op:find("ITERL$")
end

--- Give each instruction those that can run right before it, as `before`.
---@param list table[]
local function link(list)
   for _, ins in ipairs(list) do ins.before = {} end
   for _, ins in ipairs(list) do
      for _, at in ipairs(M.successors(ins)) do
         if list[at] then table.insert(list[at].before, ins) end
      end
   end
end

--- Where a register's value is before an instruction, given the one that runs next.
---@param ins table
---@param after table
---@param register integer
---@return integer? register nil if the instruction makes the value
local function register_before(ins, after, register)
   -- ISTC and ISFC copy only if they jump.
   local copies = ins.op == "MOV" or ins.op:find("^IS[TF]C") and after.at == ins.at + 1
   if copies and ins.a == register then return ins.d end
   return (M.is_test(ins) or not fills(ins, register)) and register or nil
end

--- Like M.origin, but for all ways through the function.
---@param list table[]
---@param ins table
---@param register integer
---@return table[] writers; a parameter is {op = "PARAM", a = its register, at = 0}
function M.origins(list, ins, register)
   if not ins.before then link(list) end
   local found, seen, waiting = {}, {}, { { ins, register } }
   while waiting[1] do
      local after, wanted = unpack(table.remove(waiting))
      if after.at == 1 then found[#found + 1] = { op = "PARAM", a = wanted, at = 0 } end
      for _, one in ipairs(after.before) do
         local earlier = register_before(one, after, wanted)
         local key = earlier and one.at * 256 + earlier or one
         if not seen[key] then
            seen[key] = true
            table.insert(earlier and waiting or found, earlier and { one, earlier } or one)
         end
      end
   end
   return found
end

-- Which parts of an instruction name the registers that it reads. The first match counts.
local READS = {
   { "^TSETM", "" }, { "^TGETV", "bc" }, { "^TGET", "b" }, { "^TSETV", "bac" },
   { "^TSET", "ba" }, { "^POW", "bc" },
   { "^...VV$", "bc" }, { "^[ASMD]..[VN][VN]$", "b" },
   { "^MOV", "d" }, { "^NOT", "d" }, { "^UNM", "d" }, { "^LEN", "d" }, { "^USETV", "d" },
   { "^IS[TF]C?$", "d" }, { "^IS[LG]", "ad" }, { "^IS..V$", "ad" }, { "^IS..[SNP]$", "a" },
   { "^GSET", "a" }, { "^CALL", "a" },
}

--- The registers in a row that an instruction reads. With M, the results of a call are the last.
---@param ins table
---@return integer first
---@return integer last
local function range_of(ins)
   local op, a = ins.op, ins.a
   if op:find("^CALL") then return a + 2, a + ins.c + (op:find("M") and 2 or 0) end
   if op:find("^RET") then return a, a + ins.d - (op == "RETM" and 0 or 2) end
   if op == "CAT" then return ins.b, ins.c end
   if op:find("FORI$") then return a, a + 2 end
   if op:find("^ITER[CN]") then return a - 3, a - 1 end
   return 1, 0
end

--- The registers that an instruction reads. A table that is indexed comes first.
---@param ins table
---@return integer[]
function M.operands(ins)
   local list = {}
   for _, reads in ipairs(READS) do
      if ins.op:find(reads[1]) then
         for part in reads[2]:gmatch(".") do list[#list + 1] = ins[part] end
         break
      end
   end
   local first, last = range_of(ins)
   for register = first, last do list[#list + 1] = register end
   return list
end

--- The fields that a function reads of its first parameter: list of {name=, path=, line=}. The list
--- is empty if the function also assigns to the parameter.
function M.fields_read(f)
   local found = {}
   for _, ins in ipairs(M.instructions(f)) do
      if ins.op == "TGETS" and ins.b == 0 then
         found[#found + 1] = { name = ins.constant, path = ins.path, line = ins.line }
      end
      if ins.a == 0 and M.writes(ins) then return {} end
   end
   return found
end

--- The loops `for k, v in next, t`: list of {place = the first instruction, from =, to =}.
function M.loops_of_next(list)
   local loops = {}
   for i, ins in ipairs(list) do
      local iterator = ins.op == "ISNEXT" and M.writer_of(list, i, ins.a - 3)
      if iterator and iterator.op == "GGET" and iterator.constant == "next" then
         loops[#loops + 1] = { place = ins, from = i + 1, to = M.goal_of(ins) - 1 }
      end
   end
   return loops
end

return M
