--- Proves that a function is *repeatable*: its results depend only on its arguments, and it changes
--- nothing but the tables that it makes. This holds while no other function changes a variable.
---
--- A captured function may only be called, and a table with functions only be read by a constant
--- name. So all other values are data, and each callee is known.
local arguments = require "tidemill.analysis.arguments"
local bytecode = require "tidemill.analysis.bytecode"
local flow = require "tidemill.analysis.flow"
local is_exact = require("tidemill.values.numbers").is_exact
local library = require "tidemill.analysis.library"
local null = require("tidemill.values.marks").null
local set_of = require("tidemill.values.collections").set_of

local M = {}

local INSTRUCTIONS_MAX = 2000 -- of a function and its helpers
local MEMBERS_MAX = 100000 -- of a captured table and those in it

local SCALARS = require("tidemill.analysis.heap").SCALARS
local REFUSED = set_of "FNEW VARG GSET USETV USETN USETS USETP"

---@class tidemill.Repeatable
---@field list tidemill.Instruction[]
---@field callees table<tidemill.Instruction, function> of all calls but those of methods
---@field helpers table<tidemill.Instruction, tidemill.Repeatable> of the calls of the script's own

--- Whether a value leads to no function, metatable, side table or memory.
---@param value any
---@return boolean
local function is_data(value)
   local waiting = { value }
   for at = 1, MEMBERS_MAX do
      local v = waiting[at]
      if type(v) == "nil" then return true end
      if type(v) == "table" and not debug.getmetatable(v) then
         for key, member in next, v do
            if #waiting == MEMBERS_MAX or not SCALARS[type(key)] then return false end
            waiting[#waiting + 1] = member
         end
      elseif not (SCALARS[type(v)] or rawequal(v, null) or is_exact(v)) then
         return false
      end
   end
   return false
end

---@param list tidemill.Instruction[]
---@param ins tidemill.Instruction
---@return tidemill.Instruction? origin of its table or callee, if there is only one
local function only_origin(list, ins)
   local origins = flow.origins(list, ins, ins.reads[1])
   return not origins[2] and origins[1] or nil
end

--- Check the uses of a captured value, and note where it is called.
---@param found tidemill.Repeatable
---@param loader tidemill.Instruction
---@param value any
---@return boolean
local function follow(found, loader, value)
   if is_data(value) then return true end
   for _, reader in ipairs(arguments.readers(found.list, loader)) do
      local ins = reader.ins
      local kind = reader.operand == 1 and only_origin(found.list, ins) == loader and type(value)
      if kind == "function" and ins.op:find("^CALL") then
         found.callees[ins] = value
      elseif kind == "table" and ins.op == "TGETS" then
         local member = rawget(value, ins.constant)
         if type(member) == "nil" or not follow(found, ins, member) then return false end
      elseif ins.op ~= "MOV" then
         return false
      end
   end
   return true
end

---@param f function
---@param found tidemill.Repeatable
---@param ins tidemill.Instruction
---@return boolean
local function is_allowed(f, found, ins)
   if ins.op == "UGET" then
      return follow(found, ins, (select(2, debug.getupvalue(f, ins.d + 1))))
   elseif ins.op == "GGET" then
      local value = rawget(getfenv(f), ins.constant)
      return type(value) ~= "nil" and follow(found, ins, value)
   elseif ins.op:find("^TSET") then
      return bytecode.makes_table(only_origin(found.list, ins))
   end
   return not REFUSED[ins.op]
end

--- Whether a call goes to a repeatable function of the library. The only methods that data has are
--- those of strings and of exact numbers.
---@param list tidemill.Instruction[]
---@param call tidemill.Instruction
---@param callee function?
---@return boolean
local function calls_library(list, call, callee)
   if callee then return library.is_repeatable(callee) end
   local get = only_origin(list, call)
   if not (get and bytecode.gets_method(list, get)) then return false end
   local method = ("")[get.constant]
   return method == nil or library.is_repeatable(method)
end

---@param f function
---@param work {left: integer, known: table<function, tidemill.Repeatable|false>}
---@return tidemill.Repeatable?
local function prove(f, work)
   if work.known[f] ~= nil then return work.known[f] or nil end
   work.known[f] = false -- so recursion is refused
   local found = { list = bytecode.instructions(f), callees = {}, helpers = {} }
   work.left = work.left - #found.list
   if work.left < 0 or not found.list[1] then return nil end
   for _, ins in ipairs(found.list) do
      if not is_allowed(f, found, ins) then return nil end
   end
   for _, ins in ipairs(found.list) do
      local callee = found.callees[ins]
      if library.is_of_script(callee) then
         found.helpers[ins] = prove(callee, work)
         if not found.helpers[ins] then return nil end
      elseif ins.op:find("^CALL") and not calls_library(found.list, ins, callee) then
         return nil
      end
   end
   work.known[f] = found
   return found
end

---@param f function
---@return tidemill.Repeatable? proof nil in doubt
function M.prove(f) return prove(f, { left = INSTRUCTIONS_MAX, known = {} }) end

return M
