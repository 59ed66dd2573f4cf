--- What a function's own instructions do with an argument. Passing it to any call counts as doing
--- anything with it.
local bytecode = require "tidemill.analysis.bytecode"
local dumps = require "tidemill.analysis.dumps"
local flow = require "tidemill.analysis.flow"
local set_of = require("tidemill.values.collections").set_of

local M = {}

---@class tidemill.Argument
---@field use "none"|"members"|"any" with "members", they are only read
---@field fields table<string, true>? the names that it reads; nil if it may do anything else
---@field members table<string, "read"|"placed"|"any">? what it does with each member that it names.
---   "read": it only reads the member's fields, or tests whether it is there. "placed": it also
---   returns the member, alone or in a new table. nil if it does more with the argument itself

---@alias tidemill.Reader {ins: tidemill.Instruction, operand: integer} an index of `ins.reads`

local GETS = set_of "TGETS TGETB TGETV"
local LOOKS = set_of "MOV ISTC ISFC IST ISF ISEQP ISNEP"

-- What a function may do that returns a table with a member: nothing that looks into the table.
local BUILDS = set_of "TGETS TNEW TDUP TSETS TSETB KSTR KSHORT KNUM KPRI KNIL KCDATA MOV RET RET1 \z
   NOT UNM ADDVV SUBVV MULVV DIVVV ADDVN SUBVN MULVN DIVVN IST ISF ISTC ISFC JMP"

--- The instructions that may read what one has made, or a copy of it.
---@param list table the instructions, which keep the answers; the caller must not change those
---@param writer tidemill.Instruction
---@return tidemill.Reader[] readers a closure that captures the value has the operand 0
function M.readers(list, writer)
   if list.readers then return list.readers[writer] or {} end
   local found = {}
   local function note(ins, operand, register)
      local reader = { ins = ins, operand = operand }
      for _, origin in ipairs(register and flow.origins(list, ins, register) or {}) do
         found[origin] = found[origin] or {}
         table.insert(found[origin], reader)
      end
   end
   for _, ins in ipairs(list) do
      for i, register in ipairs(ins.reads) do note(ins, i, register) end
      for _, from in ipairs(ins.op == "FNEW" and dumps.upvalues(ins.constant) or {}) do
         note(ins, 0, from.register)
      end
   end
   list.readers = found
   return found[writer] or {}
end

---@param list tidemill.Instruction[]
---@param test fun(op: string): boolean?
---@return boolean
local function all(list, test)
   for _, ins in ipairs(list) do
      if not test(ins.op) then return false end
   end
   return true
end

---@param list tidemill.Instruction[]
---@param get tidemill.Instruction that reads a member
---@return "read"|"placed"|"any"
local function use_of_member(list, get)
   local use = "read"
   for _, reader in ipairs(M.readers(list, get)) do
      local op = reader.ins.op
      if op:find("^RET") or op:find("^TSET[SB]") and reader.operand == 2 then
         use = "placed"
      elseif op ~= "TGETS" and not LOOKS[op] then
         return "any"
      end
   end
   return use == "placed" and not all(list, function(op) return BUILDS[op] end) and "any" or use
end

local RANKS = { read = 1, placed = 2, any = 3 }

---@param list tidemill.Instruction[]
---@param readers tidemill.Reader[] of an argument
---@return table<string, string>?
local function members_of(list, readers)
   local members = {}
   for _, reader in ipairs(readers) do
      local ins = reader.ins
      if ins.op == "TGETS" then
         local use, before = use_of_member(list, ins), members[ins.constant] or "read"
         members[ins.constant] = RANKS[use] > RANKS[before] and use or before
      elseif not LOOKS[ins.op] then
         return nil
      end
   end
   return members
end

---@param readers tidemill.Reader[] of an argument
---@return "none"|"members"|"any" use
---@return table<string, true>? fields
local function use_of(readers)
   local fields, has_names = {}, true
   for _, reader in ipairs(readers) do
      if not GETS[reader.ins.op] or reader.operand ~= 1 then return "any", nil end
      has_names = has_names and reader.ins.op == "TGETS"
      if has_names then fields[reader.ins.constant] = true end
   end
   return readers[1] and "members" or "none", has_names and fields or nil
end

---@param f function?
---@param n integer from 1
---@return tidemill.Argument
function M.of(f, n)
   local info = f and debug.getinfo(f, "Su")
   if not (f and info) or info.what == "C" or info.isvararg then return { use = "any" } end
   if n > info.nparams then return { use = "none", fields = {}, members = {} } end
   local list = bytecode.instructions(f)
   local readers = M.readers(list, flow.parameter(list, n - 1))
   local use, fields = use_of(readers)
   if not all(list, function(op) return op ~= "FNEW" end) then return { use = use } end
   return { use = use, fields = not flow.is_assigned(list, n - 1) and fields or nil,
      members = members_of(list, readers) }
end

return M
