--- Finds whether a call may read what an earlier call has written into a captured variable. If no
--- call may, the variable is *scratch*, and captured.lua lets it pass.
local accesses = require "tidemill.tools.lint.accesses"
local bytecode = require "tidemill.analysis.bytecode"

local M = {}

local begins, reached, values_of = accesses.begins, accesses.reached, accesses.values_of

local LOOP_ENDS = { FORI = "FORL", ISNEXT = "ITERN" }
local CLEARS = { clears = true }

--- The first instruction of a loop whose body is only a write of nil; else nil.
---@param list table[]
---@param write table
---@return table?
local function head_of_clearing(list, write)
   local load, value, after = list[write.at - 2], list[write.at - 1], list[write.at + 1]
   if not (load and after and value.op == "KPRI" and value.d == 0) then return nil end
   local head = load.op:find("GET$") and list[write.at - 3] or load -- a local table needs no load
   return LOOP_ENDS[head.op] == after.op and head or nil
end

--- Mark a loop that only sets each element to nil as a table.clear at its beginning.
---@param list table[]
---@param write table
function M.mark_clearing(list, write)
   local head = head_of_clearing(list, write)
   if not head then return end
   local slot = write.slot:match("^(.*/).-/$")
   for i = head.at - 1, 1, -1 do
      local ins, taken = list[i], list[i].takes[#list[i].takes]
      if (ins.op == "LEN" or ins.op == "CALL") and taken and taken.slot == slot then
         ins.slot, ins.write, ins.effect = slot, write.write, CLEARS
         write.slot, write.write = nil, nil
         return
      end
   end
end

--- Whether two instructions name the same slot. Two literal positions may differ.
---@param ins table
---@param write table
---@return boolean
local function has_slot_of(ins, write)
   local are_literal = ins.position and write.position
   return ins.slot == write.slot and not (are_literal and ins.position ~= write.position)
end

--- The loads whose members an instruction may read. `t = t or {}` reads none.
---@param ins table
---@return table[]
local function opened_by(ins)
   local loads = {}
   for _, load in ipairs(bytecode.is_test(ins) and {} or ins.takes) do
      loads[#loads + 1] = not (ins.write and load.slot == ins.slot) and load or nil
   end
   return loads
end

--- Whether an instruction can see what a write has left.
---@param ins table
---@param write table
---@return boolean
function M.sees(ins, write)
   if has_slot_of(ins, write) and not ins.write then return true end
   if ins.effect.clears or ins.op:find("^ITER") then return false end
   for _, load in ipairs(opened_by(ins)) do
      if load.slot ~= write.slot and begins(write.slot, load.slot) then return true end
   end
   return false
end

--- Whether an instruction that may run before a write meets what that has left in an earlier call.
---@param list table[]
---@param ins table
---@param write table
---@param in_helper table? what meets it in a function that the instruction calls
---@return boolean
local function meets(list, ins, write, in_helper)
   -- A loop that fills a list may not run at all, but then the function knows its length.
   local is_filled = write.slot:find("#/$") and list[write.at] == write and ins.at > write.at
      and ins.slot ~= write.slot
   return ins == write or (in_helper ~= nil or M.sees(ins, write)) and not is_filled
end

--- Note which entries of tables an instruction uses.
---@param only table<string, string|false> by a table's slot: the key of its one entry in use
---@param list table[]
---@param ins table
local function note_entries(only, list, ins)
   local slot = ins.op == "TGETV" and ins.slot and ins.slot:match("^(.*/)%*/$")
   if slot then
      local key = tostring(list) .. table.concat(accesses.names_of(list, ins, ins.c), " ")
      only[slot] = (only[slot] == nil or only[slot] == key) and key
   end
   for _, load in ipairs(ins.op ~= "LEN" and opened_by(ins) or {}) do only[load.slot] = false end
end

--- Mark the writes into one entry of a table, if the call also uses other entries or the whole.
---@param lists tidemill.Accesses
---@param frames tidemill.Frame[] of one call
function M.mark_partial(lists, frames)
   local only, writes = {}, {}
   for _, frame in ipairs(frames) do
      for _, ins in ipairs(lists[frame]) do
         note_entries(only, lists[frame], ins)
         writes[#writes + 1] = ins.write and ins or nil
      end
   end
   for _, write in ipairs(writes) do
      local above = write.slot:match("^(.*/)%*/") or ""
      for past in above:gmatch("/()") do
         write.is_partial = write.is_partial or only[above:sub(1, past - 1)] == false
      end
   end
end

--- Whether an instruction replaces what a write has left. Another computed key does not, and nor
--- does `t = t or {}`.
---@param list table[]
---@param ins table
---@param write table
---@return boolean
function M.replaces(list, ins, write)
   if not (ins.write and begins(write.slot, ins.slot)) then return false end
   if ins.slot == write.slot and not has_slot_of(ins, write) then return false end
   for _, value in ipairs(ins.slot ~= write.slot and values_of(list, ins) or {}) do
      if value.slot then return false end
   end
   return not (ins.slot:find("%*/$") or ins.is_partial or ins.effect.rearranges)
end

--- Whether a function, from an instruction on, may meet what a write has left in an earlier call.
---@param lists tidemill.Accesses
---@param list table[]
---@param write table
---@param first integer
---@param known table<table, table> the results for helpers; empty while one is being followed
---@param rule {replaces: function, meets: function}? in place of the functions of this file
---@return table? instruction the first that does
---@return boolean? always_replaces
function M.find_old_read(lists, list, write, first, known, rule)
   rule = rule or { replaces = M.replaces, meets = meets }
   local found, may_keep = nil, false
   local function goes_on(ins)
      if rule.replaces(list, ins, write) then return false end
      local reads, has_replaced = nil, ins.helpers[1] ~= nil
      for _, helper in ipairs(ins.helpers) do
         local own = lists[helper]
         local result = known[own] or { M.find_old_read(lists, own, write, 1, known, rule) }
         known[own] = result
         reads, has_replaced = reads or result[1], has_replaced and result[2] == true
      end
      if ins.at >= first and rule.meets(list, ins, write, reads) then
         found = found and found.at < ins.at and found or ins
      end
      return not has_replaced
   end
   known[list] = {}
   for at in pairs(reached(list, first, goes_on)) do
      if bytecode.returns(list[at]) then may_keep = goes_on(list[at]) or may_keep end
   end
   return found, not may_keep
end

---@param lists tidemill.Accesses
---@param write table
---@return boolean
function M.is_read_later(lists, write)
   for frame, list in pairs(lists) do
      if not frame.caller and M.find_old_read(lists, list, write, 1, {}) then return true end
   end
   return false
end

---@param lists tidemill.Accesses
---@param write table
---@return boolean
function M.is_scratch(lists, write)
   if M.is_read_later(lists, write) then return false end
   -- What no worker reads is meant for another Lua state, which will not see it.
   for _, list in pairs(lists) do
      for _, ins in ipairs(list) do
         if M.sees(ins, write) then return true end
      end
   end
   return false
end

return M
