--- Finds out, from its bytecode, what a function does with the sides of a pair {left =, right =}
--- that a join gives: whether it only reads their fields, or also puts them into a table that it
--- returns. Then no tables have to be made of records (values/joined.lua). If in doubt, the answer
--- is that it does something else.
local jutil = require "jit.util"
local vmdef = require "jit.vmdef"

local band, rshift = bit.band, bit.rshift

local M = {}

local DST, BASE, VAR, RBASE, JUMP = 1, 2, 3, 4, 13 -- kinds of operands, of LuaJIT's lj_bc.h
local STEPS_MAX = 500 -- instructions; a longer function is not looked at

-- What a function may do that returns a table with a side: nothing that looks into the table.
local BUILDS = {}
for name in ("TGETS TNEW TDUP TSETS TSETB KSTR KSHORT KNUM KPRI KNIL KCDATA MOV RET RET1 NOT UNM "
   .. "ADDVV SUBVV MULVV DIVVV ADDVN SUBVN MULVN DIVVN IST ISF ISTC ISFC JMP"):gmatch("%S+") do
   BUILDS[name] = true
end

-- These name a register, and do nothing with those behind it.
local KEEPS_REGISTERS = { JMP = true, UCLO = true, RET0 = true }

local function read(f)
   local list = {}
   for pc = 1, STEPS_MAX do
      local ins, mode = jutil.funcbc(f, pc)
      if not ins then return list end
      local op = 6 * band(ins, 0xff)
      local b = band(rshift(mode, 3), 15)
      list[pc] = {
         op = vmdef.bcnames:sub(op + 1, op + 6):match("%S+"), a = band(rshift(ins, 8), 0xff),
         b = b ~= 0 and rshift(ins, 24) or nil, kind_a = band(mode, 7), kind_b = b,
         c = b ~= 0 and band(rshift(ins, 16), 0xff) or rshift(ins, 16),
         kind_c = band(rshift(mode, 7), 15),
      }
   end
end

--- The highest register from A on that an instruction with a range uses.
local function end_of_range(ins)
   if ins.op == "RET1" then return ins.a end
   if ins.op == "RET" then return ins.a + ins.c - 2 end
   if ins.op == "CALL" then return ins.a + ins.c end
   return 255
end

local Look = {}
Look.__index = Look

--- Something else is done with a register that has "left", "right", "side" (one of these), "pair",
--- or "any".
function Look:spoil(what)
   if what ~= "right" then self.uses.left = nil end
   if what ~= "left" then self.uses.right = nil end
end

function Look:spoil_operand(_, what) self:spoil(what) end

function Look:place(what)
   if not self.uses[what] then return self:spoil(what) end
   self.uses[what] = "placed"
end

--- A field of a side or of the pair is read. @return string? what the field is
function Look:read_field(ins, what)
   if what == "any" then return self:spoil(what) end
   local name = what == "pair" and jutil.funck(self.f, -ins.c - 1)
   return (name == "left" or name == "right") and name or nil
end

--- What instructions do with a register in one of their operands. All others spoil it.
local DOES = {
   TGETS = { b = Look.read_field },
   TSETS = { a = function(self, _, what) self:place(what) end },
   MOV = { c = function(_, _, what) return what end },
   ISEQP = { a = function() end }, -- compares with nil
   IST = { c = function() end }, -- looks whether it is there
}
DOES.TSETB, DOES.ISTC, DOES.ISFC = DOES.TSETS, DOES.MOV, DOES.MOV
DOES.ISNEP, DOES.ISF = DOES.ISEQP, DOES.IST

--- @return string? what the result register has
function Look:judge_operands(ins, has)
   local given
   for _, operand in ipairs { "a", "b", "c" } do
      local what = ins["kind_" .. operand] == VAR and has[ins[operand]]
      if what then
         local does = DOES[ins.op] and DOES[ins.op][operand] or Look.spoil_operand
         given = does(self, ins, what) or given
      end
   end
   return given
end

--- Judge the registers from one to another.
function Look:judge_range(has, from, to, judge)
   for r, what in pairs(has) do
      if r >= from and r <= to then judge(self, what) end
   end
end

--- Whether an instruction uses all registers from A on, up to end_of_range().
local function is_range(ins)
   return (ins.kind_a == BASE or ins.kind_a == RBASE) and not KEEPS_REGISTERS[ins.op]
end

--- The last of the registers from A on that an instruction writes to; -1: it writes to none.
local function end_of_written(ins)
   if is_range(ins) then return 255 end
   if ins.op == "KNIL" then return ins.c end
   return ins.kind_a == DST and ins.a or -1
end

--- What the registers have after an instruction.
function Look:step(ins, has)
   local after, given = {}, self:judge_operands(ins, has)
   if is_range(ins) then
      local judge = ins.op:find("^RET") and self.place or self.spoil
      self:judge_range(has, ins.a, end_of_range(ins), judge)
   elseif ins.kind_b == RBASE then -- CAT
      self:judge_range(has, ins.b, ins.c, self.spoil)
   end
   local last = end_of_written(ins)
   for r, what in pairs(has) do
      if r < ins.a or r > last then after[r] = what end
   end
   if ins.kind_a == DST then after[ins.a] = given end
   return after
end

local function unite(a, b)
   if not a or a == b then return b end
   return (a == "pair" or b == "pair" or a == "any" or b == "any") and "any" or "side"
end

--- Add what the registers have on one way to an instruction. @return boolean whether it is more
local function merge(states, pc, has)
   local state, is_more = states[pc], not states[pc]
   state = state or {}
   states[pc] = state
   for r, what in pairs(has) do
      local now = unite(state[r], what)
      if state[r] ~= now then state[r], is_more = now, true end
   end
   return is_more
end

function Look:run(list, register)
   local states, waiting = {}, { 1 }
   merge(states, 1, { [register] = "pair" })
   while #waiting > 0 do
      local pc = table.remove(waiting)
      local ins = list[pc]
      local after = self:step(ins, states[pc])
      local ways = { not ins.op:find("^RET") and pc + 1 or nil } -- a jump may be skipped
      if ins.kind_c == JUMP then ways[#ways + 1] = pc + 1 + ins.c - 0x8000 end
      for _, to in pairs(ways) do
         if list[to] and merge(states, to, after) then waiting[#waiting + 1] = to end
      end
   end
end

--- Whether all instructions can be judged, and whether the function may return a table with a side.
local function judge_all(list)
   local builds = true
   for _, ins in ipairs(list or {}) do
      if ins.op == "FNEW" or ins.op:find("^J[FIL]") then return false, false end
      builds = builds and BUILDS[ins.op] or false
   end
   return list ~= nil, builds
end

local function look(f, register)
   local info, uses = debug.getinfo(f, "uS"), { left = "read", right = "read" }
   if info.what ~= "Lua" or info.isvararg then return {} end
   if info.nparams <= register then return uses end
   local list = read(f)
   local is_known, builds = judge_all(list)
   if not is_known then return {} end
   setmetatable({ f = f, uses = uses }, Look):run(list, register)
   if uses.left == "placed" and not builds then uses.left = nil end
   if uses.right == "placed" and not builds then uses.right = nil end
   return uses
end

--- @param register integer the parameter that gets the pair, from 0 on
---@return table {left =, right =}: "read" if only the side's fields are read; "placed" if it is
---   also returned, alone or in a new table; nil if anything else is done with it
function M.uses(f, register)
   local ran, uses = pcall(look, f, register)
   return ran and uses or {}
end

local PAIR_IS = { map = 1, map_to_pair = 1, filter = 1, map_values = 0 }
local PLACED, READ = { left = "placed", right = "placed" }, { left = "read", right = "read" }

--- What may be done with a side by one function and by the next.
local function both(a, b)
   if a == "placed" and b or b == "placed" and a then return "placed" end
   return a and b
end

--- What the stage or output does that gets whole pairs.
local function uses_of_end(node)
   if not node or node.make_writer then return {} end
   if node.output then return PLACED end
   local keeps_bytes = node.window and node.built_in == "top" and node.fn
   return keeps_bytes and M.uses(node.fn, 0) or {}
end

--- The same of an operator. Only an output may get what it places in a row.
local function uses_of_operator(operator, next_node)
   local node = operator.node
   if node.kind == "join_nulls" then return READ end
   if not PAIR_IS[node.kind] then return {} end
   local uses = M.uses(node.fn, PAIR_IS[node.kind])
   local makes_row = (node.kind == "map" or node.kind == "map_values") and next_node
      and next_node.output and not next_node.make_writer
   if makes_row then return uses end
   return { left = uses.left == "read" and "read" or nil,
      right = uses.right == "read" and "read" or nil }
end

--- The same if the loop calls the operator's mill.with, and so gets what is placed
--- (compile/changed.lua); else nil.
local function uses_of_changed(changed, node)
   if not changed or changed.node ~= node then return nil end
   changed.has_sides = true
   return M.uses(changed.compute, PAIR_IS[node.kind])
end

--- What the operators after a join do with its pairs.
---@param after table {operators =, node = the stage or output at their end; nil for a tee,
---   changed =}
---@return table as M.uses returns
function M.after(after)
   local all = READ
   for i, operator in ipairs(after.operators) do
      local uses = uses_of_changed(after.changed, operator.node)
         or uses_of_operator(operator, i == #after.operators and after.node)
      all = { left = both(all.left, uses.left), right = both(all.right, uses.right) }
      if operator.node.kind ~= "filter" and operator.node.kind ~= "join_nulls" then return all end
   end
   local uses = uses_of_end(after.node)
   return { left = both(all.left, uses.left), right = both(all.right, uses.right) }
end

return M
