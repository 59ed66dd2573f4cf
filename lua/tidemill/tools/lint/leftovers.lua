--- Finds the scratch lists in which a short record leaves positions as an earlier one has filled
--- them. A read is in doubt unless it goes by the call's own count, or each path to it has filled
--- or emptied the list.
local accesses = require "tidemill.tools.lint.accesses"
local bytecode = require "tidemill.analysis.bytecode"
local counts = require "tidemill.tools.lint.counts"
local flow = require "tidemill.analysis.flow"
local readers = require("tidemill.analysis.arguments").readers
local scratch = require "tidemill.tools.lint.scratch"

local M = {}

local origins = flow.origins

--- Whether a register has the same values in each call: it rests on no argument, no counter and no
--- variable that is written.
---@param list table[]
---@param ins table
---@param register integer
---@return boolean
local function is_fixed(list, ins, register)
   local from, other = unpack(origins(list, ins, register) --[[@as table[] ]])
   if not from or other or from.at >= ins.at and from.op ~= "ITERC" then return false end
   for _, read in ipairs(from.reads) do
      if not is_fixed(list, from, read) then return false end
   end
   if from.op == "TNEW" or from.op == "TDUP" and #readers(list, from) > 1 then return false end
   return not (from.is_written or accesses.input_of(list, from))
end

local HEADS = { FORI = true, ITERC = true, ITERN = true }

--- The loop whose variable a fixed register is computed from.
---@param list table[]
---@param ins table
---@param register integer
---@return table? head
local function loop_of(list, ins, register)
   local from, head = origins(list, ins, register)[1], nil
   if HEADS[from.op] then return from end
   for _, read in ipairs(from.reads) do head = head or loop_of(list, from, read) end
   return head
end

--- The instruction from which a write fills the same positions in each call: itself, or the head
--- of a fixed loop in which no round skips it or breaks.
---@param list table[]
---@param write table
---@return table?
local function even_start(list, write)
   if write.op ~= "TSETV" then return write.op == "TSETB" and write or nil end
   if not is_fixed(list, write, write.c) then return nil end
   local head = loop_of(list, write, write.c)
   if not head then return write end
   return counts.is_in_each_round(list, head, write) and head or nil
end

--- Whether an instruction is the head of a loop with literal bounds, which fills a position.
---@param list table[]
---@param head table
---@param named table an access of that position
---@return boolean
local function fills_position(list, head, named)
   if head.op ~= "FORI" or not named.position then return false end
   local bounds = {}
   for i, register in ipairs(head.reads) do
      bounds[i] = bytecode.short_of(origins(list, head, register)[1])
      if not bounds[i] then return false end
   end
   for at = head.at, head.goal - 1 do
      if list[at].slot == named.slot and even_start(list, list[at]) == head
         and origins(list, list[at], list[at].c)[1] == head then
         return bounds[1] <= named.position and named.position <= bounds[2] and bounds[3] == 1
      end
   end
   return false
end

--- Whether a load may give a position that a write has filled only in an earlier call.
---@param list table[]
---@param load table
---@param write table
---@return boolean
local function may_load(list, load, write)
   if not load.slot or load.slot:sub(1, -3) ~= write.slot:sub(1, -3) then return false end
   if load.op == "TGETB" then return scratch.sees(load, write) end
   return not (list[write.at] == write and write.op == "TSETV"
      and flow.origin(list, load, load.c) == flow.origin(list, write, write.c))
end

--- The register with the highest position that an instruction reads.
---@param ins table
---@return integer?
local function limit_of(ins)
   return ins.op == "TGETV" and ins.c or ins.reads[(ins.reads_up_to or math.huge) + 1]
end

--- Whether an instruction may read a write's list, and does not go by a counter of its positions.
---@param reader tidemill.Step
---@param write table
---@return boolean
local function reads_blindly(reader, write)
   local frame, ins, limit = reader.frame, reader.ins, limit_of(reader.ins)
   local call = ins.op:find("^RET") and frame.caller and frame.caller.ins
   if call and call.op == "CALL" and call.b == 1 then return false end -- the result is dropped
   if ins.op:find("^TGET[BV]") then
      if not may_load(reader.lists[frame], ins, write) then return false end
   elseif not scratch.sees(ins, write) then
      return false
   end
   return not (limit and counts.is_counted(reader, limit, write))
end

--- The heads of the loops that replace all that a reader could see of a write.
---@param step tidemill.Step of the reader
---@param write table
---@return table<table, true>
local function fillers_of(step, write)
   local fillers, limit = {}, limit_of(step.ins)
   for _, fill in ipairs(limit and counts.fills_for(step, limit) or {}) do
      if fill.write == write or fill.write.slot == write.slot and fill.first <= 1 then
         fillers[fill.head.ins] = true
      end
   end
   return fillers
end

--- Whether a call may come to a reader before it has replaced what a write has left.
---@param step tidemill.Step of the reader
---@param own table[] the list of the write
---@param write table
---@return boolean
local function is_exposed(step, own, write)
   local lists, reader, fillers = step.lists, step.ins, fillers_of(step, write)
   local named, start = reader.op == "TGETB" and reader or write, even_start(own, write)
   local function meets(_, ins, _, in_helper) return ins == reader or in_helper ~= nil end
   local function empties(list, ins)
      return ins.slot ~= write.slot and scratch.replaces(list, ins, write)
   end
   local rule = { meets = meets, replaces = function(list, ins)
      return ins == start or fillers[ins] or empties(list, ins) or fills_position(list, ins, named)
         or ins.op == "TSETB" and ins.slot == write.slot and ins.c == named.position
   end }
   local _, ends_empty = scratch.find_old_read(lists, own, write, write.at, {},
      { meets = meets, replaces = empties })
   for frame, list in pairs(ends_empty and {} or lists) do
      if not frame.caller and scratch.find_old_read(lists, list, write, 1, {}, rule) then
         return true
      end
   end
   return false
end

--- Whether a function reads a list to its end, and its own arguments decide how far it fills that.
---@param list table[] of the write
---@param write table
---@param reader table
---@return boolean
local function is_sure(list, write, reader)
   local reads_all = reader.op == "LEN" or #reader.reads <= (reader.reads_up_to or -1)
   if not reads_all or list[reader.at] ~= reader then return false end
   for _, index in ipairs(write.op == "TSETV" and origins(list, write, write.c) or {}) do
      if index.op == "ADDVN" or not accesses.uses_only(list, index, {}) then return true end
   end
   return write.op == "TSETB"
end

---@param lists tidemill.Accesses
---@param own table[] the list of the write
---@param write table into a scratch variable
---@return "maybe"|"surely"? are_read
function M.are_read(lists, own, write)
   if not write.slot:find("#/$") or write.effect.rearranges then return nil end
   local verdict
   for frame, list in pairs(lists) do
      for _, ins in ipairs(list) do
         local reader = { lists = lists, frame = frame, ins = ins }
         if reads_blindly(reader, write) and is_exposed(reader, own, write) then
            if is_sure(own, write, ins) then return "surely" end
            verdict = "maybe"
         end
      end
   end
   return verdict
end

return M
