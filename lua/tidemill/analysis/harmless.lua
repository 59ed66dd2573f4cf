--- Proves that an instruction changes no table but one that its function has just made. Unlike
--- frames.lua, it follows no table into another table or through a call, so it cannot lose one.
--- The proof holds for a tame function, whose variables keep their values.
local bytecode = require "tidemill.analysis.bytecode"
local dumps = require "tidemill.analysis.dumps"
local flow = require "tidemill.analysis.flow"
local library = require "tidemill.analysis.library"

local M = {}

--- Whether a closure may assign to a local of a function. flow.lua does not see that.
---@param list table the instructions; it keeps the answer
---@return boolean
local function shares_locals(list)
   if list.shares_locals ~= nil then return list.shares_locals end
   list.shares_locals = false
   for _, ins in ipairs(list) do
      for _, from in ipairs(ins.op == "FNEW" and dumps.upvalues(ins.constant) or {}) do
         if from.register and not from.is_immutable then list.shares_locals = true end
      end
   end
   return list.shares_locals
end

--- Whether an instruction that sets a member does so in a table of a constructor, on every path.
---@param list tidemill.Instruction[]
---@param ins tidemill.Instruction
---@return boolean
function M.writes_own(list, ins)
   for _, origin in ipairs(flow.origins(list, ins, ins.reads[1])) do
      if not bytecode.makes_table(origin) then return false end
   end
   return not shares_locals(list)
end

--- The only instruction that may have made what another takes first, if it stands above that one.
---@param list tidemill.Instruction[]
---@param ins tidemill.Instruction
---@return tidemill.Instruction?
local function sole_origin(list, ins)
   local origins = shares_locals(list) and {} or flow.origins(list, ins, ins.reads[1])
   return #origins == 1 and origins[1].at < ins.at and origins[1] or nil
end

--- The value that an instruction takes first, if it is that of a variable or of a field in one.
--- The iterator of pairs or ipairs counts as `next`.
---@param f function
---@param list tidemill.Instruction[]
---@param ins tidemill.Instruction
---@return any
local function first_operand(f, list, ins)
   local from = sole_origin(list, ins)
   if not from then return nil end
   if from.op == "UGET" then return (select(2, debug.getupvalue(f, from.d + 1))) end
   if from.op == "GGET" then return rawget(getfenv(f), from.constant) end
   local base = (from.op == "TGETS" or from.op:find("^CALL")) and first_operand(f, list, from)
   if from.op == "TGETS" then return type(base) == "table" and rawget(base, from.constant) end
   local iterates = base and ins.op:find("^ITER") and ins.reads[1] == from.a
   return iterates and library.effect_of(base).gives == "iterator" and next
end

---@param f any
---@param known table<function, boolean>
---@return boolean
local function is_harmless_function(f, known)
   if type(f) ~= "function" then return false end
   if not library.is_of_script(f) then
      local effect = library.effect_of(f)
      return not (effect.changes or effect.passes or effect.calls_back or effect.is_unknown)
   end
   if known[f] ~= nil then return known[f] end
   known[f] = false -- if it calls itself
   local list = bytecode.instructions(f)
   for _, ins in ipairs(list) do
      if not M.is(f, list, ins, known) then return false end
   end
   known[f] = true
   return true
end

---@param f function
---@param list tidemill.Instruction[] of f
---@param ins tidemill.Instruction
---@param known table<function, boolean> the answers for the functions that were looked at
---@return boolean
function M.is(f, list, ins, known)
   if ins.op:find("^TSET") then return M.writes_own(list, ins) end
   if ins.op:find("^CALL") or ins.op:find("^ITER[CN]") then
      return is_harmless_function(first_operand(f, list, ins), known)
   end
   return true
end

return M
