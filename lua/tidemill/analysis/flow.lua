--- The data flow in one function: which instructions may have made the value that another reads.
--- All paths count. A `list` is a result of bytecode.instructions, and keeps what was found in it.
local bytecode = require "tidemill.analysis.bytecode"
local collections = require "tidemill.values.collections"

local M = {}

local COPIES = collections.set_of "MOV ISTC ISFC"
local WALK_MAX = 64 -- instructions

--- Whether an instruction only copies a register. ISTC and ISFC test it too.
---@param ins tidemill.Instruction
---@return boolean
function M.copies(ins) return COPIES[ins.op] == true end

--- Whether an instruction overwrites a register on its way to another. A test does so if it jumps.
---@param ins tidemill.Instruction
---@param register integer
---@param to integer
---@return boolean
local function overwrites(ins, register, to)
   return bytecode.writes(ins, register) and (to == ins.at + 1 or not bytecode.is_test(ins))
end

--- The instructions that can run from one on.
---@param list tidemill.Instruction[]
---@param first integer
---@param goes_on (fun(ins: tidemill.Instruction, to: integer): boolean)? whether a step is taken
---@return table<integer, true>
function M.reached(list, first, goes_on)
   local set, waiting = { [first] = true }, { first }
   while waiting[1] do
      local ins = list[table.remove(waiting)]
      for _, to in ipairs(bytecode.successors(ins)) do
         if list[to] and not set[to] and (not goes_on or goes_on(ins, to)) then
            set[to], waiting[#waiting + 1] = true, to
         end
      end
   end
   return set
end

---@class tidemill.Flow
---@field before tidemill.Instruction[][] by instruction, those that can run right before it
---@field writers table<integer, tidemill.Instruction[]> by instruction and register
---@field solved table<integer, tidemill.Instruction[][]> the same by register, for all instructions
---@field parameters table<integer, tidemill.Instruction> by register

---@param list table the instructions
---@return tidemill.Flow
local function flow_of(list)
   if list.flow then return list.flow end
   local before = {}
   for at in ipairs(list) do before[at] = {} end
   for _, ins in ipairs(list) do
      for _, to in ipairs(bytecode.successors(ins)) do
         if before[to] then table.insert(before[to], ins) end
      end
   end
   list.flow = { before = before, writers = {}, solved = {}, parameters = {} }
   return list.flow
end

--- The instructions from which one of some others can run, and those.
---@param list tidemill.Instruction[]
---@param goals integer[]
---@return table<integer, true>
function M.reaching(list, goals)
   local before, set, waiting = flow_of(list).before, {}, table.move(goals, 1, #goals, 1, {})
   for _, at in ipairs(waiting) do
      for _, from in ipairs(set[at] and {} or before[at]) do waiting[#waiting + 1] = from.at end
      set[at] = true
   end
   return set
end

--- What stands for the writer of a parameter: an instruction "PARAM" with the number 0.
---@param list tidemill.Instruction[]
---@param register integer
---@return tidemill.Instruction
function M.parameter(list, register)
   local known = flow_of(list).parameters
   known[register] = known[register] or { op = "PARAM", a = register, at = 0, reads = {} }
   return known[register]
end

--- The union of two lists that are in the order of the code. It is `a`, if that has all.
---@param a tidemill.Instruction[]
---@param b tidemill.Instruction[]
---@return tidemill.Instruction[]
local function united(a, b)
   if a == b or not b[1] then return a end
   if not a[1] then return b end
   local all, i = {}, 1
   for _, ins in ipairs(b) do
      while a[i] and a[i].at < ins.at do all[#all + 1], i = a[i], i + 1 end
      if a[i] ~= ins then all[#all + 1] = ins end
   end
   table.move(a, i, #a, #all + 1, all)
   return #all == #a and a or all
end

--- The writers of a register, by a walk back from an instruction.
---@param list tidemill.Instruction[]
---@param ins tidemill.Instruction
---@param register integer
---@return tidemill.Instruction[]? writers nil if the walk is long
local function find_near(list, ins, register)
   local before, found, waiting, seen = flow_of(list).before, {}, { ins.at }, { [ins.at] = true }
   for steps, to in ipairs(waiting) do
      if steps > WALK_MAX then return nil end
      if to == 1 then found = united(found, { M.parameter(list, register) }) end
      for _, from in ipairs(before[to]) do
         if overwrites(from, register, to) then
            found = united(found, { from })
         elseif not seen[from.at] then
            seen[from.at], waiting[#waiting + 1] = true, from.at
         end
      end
   end
   return found
end

--- The writers of a register before each instruction. With a walk for each read of a parameter, a
--- long function would take quadratic time.
---@param list tidemill.Instruction[]
---@param register integer
---@return tidemill.Instruction[][]
local function solve(list, register)
   local before, all, none = flow_of(list).before, { { M.parameter(list, register) } }, {}
   for to = 2, #list do all[to] = none end
   repeat
      local has_grown = false
      for to = 1, #list do
         local found = to == 1 and all[1] or none
         for _, from in ipairs(before[to]) do
            found = united(found, overwrites(from, register, to) and { from } or all[from.at])
         end
         if #found > #all[to] then all[to], has_grown = found, true end
      end
   until not has_grown
   return all
end

--- The instructions that may have been the last to write a register before another one.
---@param list tidemill.Instruction[]
---@param ins tidemill.Instruction
---@param register integer
---@return tidemill.Instruction[] writers in the order of the code; the caller must not change it
function M.writers(list, ins, register)
   local flow, key = flow_of(list), ins.at * 256 + register
   if flow.writers[key] then return flow.writers[key] end
   local found = not flow.solved[register] and find_near(list, ins, register)
   if not found then
      flow.solved[register] = flow.solved[register] or solve(list, register)
      return flow.solved[register][ins.at]
   end
   flow.writers[key] = found
   return found
end

--- Like M.writers, but copies are passed over.
---@param list tidemill.Instruction[]
---@param ins tidemill.Instruction
---@param register integer
---@return tidemill.Instruction[] origins
function M.origins(list, ins, register)
   local found, seen = {}, {}
   local function add(writers)
      for _, writer in ipairs(writers) do
         if not seen[writer] then
            seen[writer] = true
            if COPIES[writer.op] then add(M.writers(list, writer, writer.d)) end
            found[#found + 1] = not COPIES[writer.op] and writer or nil
         end
      end
   end
   add(M.writers(list, ins, register))
   return found
end

--- Of the writers, the one that stands nearest above the instruction.
---@param list tidemill.Instruction[]
---@param ins tidemill.Instruction
---@param register integer
---@return tidemill.Instruction? writer nil for a parameter
function M.writer(list, ins, register)
   local nearest
   for _, writer in ipairs(M.writers(list, ins, register)) do
      if writer.at > 0 and writer.at < ins.at then nearest = writer end
   end
   return nearest
end

--- Like M.writer, but moves are passed over.
---@param list tidemill.Instruction[]
---@param ins tidemill.Instruction
---@param register integer
---@return tidemill.Instruction? writer nil for a parameter
---@return integer register that the writer, or the parameter, has
function M.origin(list, ins, register)
   local writer = M.writer(list, ins, register)
   if writer and writer.op == "MOV" then return M.origin(list, writer, writer.d) end
   return writer, register
end

--- Whether the value that a register has after an instruction may be read, on any path from there.
---@param list tidemill.Instruction[]
---@param at integer of an instruction that is followed by the next
---@param register integer
---@return boolean
function M.is_live(list, at, register)
   local function keeps(ins, to) return not overwrites(ins, register, to) end
   for reached in pairs(M.reached(list, at + 1, keeps)) do
      for _, read in ipairs(list[reached].reads) do
         if read == register then return true end
      end
   end
   return false
end

--- The instructions in the scope of a local that a closure captures, or somewhat more. It ends at
--- UCLO, but not at one that belongs to a `return`, a `break` or a `goto`.
---@param list tidemill.Instruction[]
---@param closure tidemill.Instruction that makes the closure
---@param register integer
---@return integer from
---@return integer to
function M.scope(list, closure, register)
   local from = math.min(closure.at, (M.writers(list, closure, register)[1] or closure).at + 1)
   for at = closure.at, #list - 1 do
      local ins = list[at]
      local closes = ins.op == "UCLO" and ins.a <= register and ins.goal == at + 1
      if closes and not bytecode.returns(list[at + 1]) then return from, at end
   end
   return from, #list
end

--- Whether any instruction assigns to a parameter.
---@param list tidemill.Instruction[]
---@param register integer
---@return boolean
function M.is_assigned(list, register)
   for _, ins in ipairs(list) do
      if bytecode.writes(ins, register) then return true end
   end
   return false
end

--- Whether an instruction gives a register the index of a loop, or a count that each call begins.
---@param list tidemill.Instruction[]
---@param ins tidemill.Instruction
---@param register integer
---@return boolean
function M.gives_position(list, ins, register)
   if ins.op == "KSHORT" or ins.op:find("FORI$") then return true end
   if ins.a ~= register then return false end
   if ins.op == "ADDVN" then
      return ins.b == register and (M.origin(list, ins, register) or ins).op == "KSHORT"
   end
   local call = ins.op == "ITERC" and M.origins(list, ins, register - 3)[1]
   if not (call and call.op:find("^CALL")) then return false end
   return (M.writer(list, call, call.a) or call).constant == "ipairs"
end

return M
