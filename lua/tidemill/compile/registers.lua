--- Where the values in a function's registers come from: the instructions that may have been the
--- last to write to a register, on any path to a place.
local bytecode = require "tidemill.analysis.bytecode"

local M = {}

--- Stands for an instruction: the register still has what it had when the function began.
M.ENTRY = 0

local CALLS = { CALL = true, CALLM = true, ITERC = true, ITERN = true }
local COUNTS = { FORI = true, FORL = true, IFORL = true }
local ALWAYS_JUMPS = { JMP = true, ISNEXT = true }

--- The instructions that may come after one.
---@param pc integer
---@param ins table
---@return integer[]
local function successors(pc, ins)
   local op, target = ins.op, pc + 1 + ins.d - 0x8000
   if op:find("^RET") or op:find("^CALLM?T") then return {} end
   if ALWAYS_JUMPS[op] then return { target } end
   if COUNTS[op] or op:find("^I?ITERL") then return { pc + 1, target } end
   return { pc + 1, op:find("^IS") and pc + 2 or nil }
end

--- Whether an instruction writes to a register on its way to the instruction `to`.
---@return boolean
local function writes(pc, ins, register, to)
   local op, a = ins.op, ins.a
   if CALLS[op] then return register >= a end
   if COUNTS[op] then return register >= a and register <= a + 3 end
   if op == "KNIL" then return register >= a and register <= ins.d end
   if op == "ISTC" or op == "ISFC" then return register == a and to == pc + 1 end
   return register == a and bytecode.writes(ins) and not op:find("^I?ITERL")
end

--- @param list table[] instructions of a function without varargs, inner functions and traces
---@return fun(pc: integer, register: integer): integer[] the writers of what an instruction reads
function M.writers(list)
   local before = { { M.ENTRY } }
   for pc, ins in ipairs(list) do
      for _, to in ipairs(successors(pc, ins)) do
         before[to] = before[to] or {}
         table.insert(before[to], pc)
      end
   end
   return function(pc, register)
      local found, waiting, seen = {}, { pc }, { [pc] = true }
      while #waiting > 0 do
         local to = table.remove(waiting)
         for _, from in ipairs(before[to] or {}) do
            if from == M.ENTRY or writes(from, list[from], register, to) then
               found[#found + 1] = from
            elseif not seen[from] then
               seen[from], waiting[#waiting + 1] = true, from
            end
         end
      end
      return found
   end
end

return M
