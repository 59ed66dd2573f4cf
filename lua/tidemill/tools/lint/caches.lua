--- Judges what looks like a cache to captured.lua. It is one only if the function cannot tell a hit
--- from a miss, and the value does not depend on chance or on the clock.
---
--- The two sides of a lookup are compared by their *ingredients*: the constants, operations and
--- earlier values that go into what leaves a side. The entry itself is no ingredient.
local bytecode = require "tidemill.analysis.bytecode"
local flow = require "tidemill.analysis.flow"

local M = {}

local NOTHING = "KPRI nil or false"
local DETAILS = { KSHORT = "d", UGET = "d", TGETB = "c" } -- operands that are no registers

---@class tidemill.Lookup
---@field list tidemill.Access[]
---@field test tidemill.Access
---@field first integer the instruction with which a miss begins
---@field writes tidemill.Access[] that follow a miss
---@field values tidemill.Access[] the instructions that make what those store

--- What an instruction does, whatever its registers are.
---@param ins tidemill.Instruction
---@return string
local function name_of(ins)
   if ins.op == "RET0" or ins.op == "KNIL" or ins.op == "KPRI" and ins.d < 2 then return NOTHING end
   local detail = ins.constant or ins.literal or ins[DETAILS[ins.op]]
   if type(detail) ~= "table" then return (ins.op:match("^CALL") or ins.op) .. tostring(detail) end
   local fields = {}
   for key, value in pairs(detail) do
      if value ~= detail then fields[#fields + 1] = tostring(key) .. "=" .. tostring(value) end
   end
   table.sort(fields)
   return "K{" .. table.concat(fields, ",")
end

--- The instructions that set members of the table that another one makes.
---@param list tidemill.Access[]
---@param made tidemill.Instruction
---@return tidemill.Access[]
local function setters_of(list, made)
   local found = {}
   for _, ins in ipairs(bytecode.makes_table(made) and list or {}) do
      local sets = ins.op:find("^TSET") and flow.origin(list, ins, ins.reads[1]) == made
      found[#found + 1] = sets and ins or nil
   end
   return found
end

--- Some instructions, and all that they are computed from.
---@param list tidemill.Access[]
---@param roots table[]
---@param counts (fun(ins: table): boolean?)? whether an instruction is taken and followed
---@return table<table, true>
local function sources_of(list, roots, counts)
   local found = {}
   local function add(some)
      for _, ins in ipairs(some) do
         if not found[ins] and (not counts or counts(ins)) then
            found[ins] = true
            for _, register in ipairs(ins.reads) do add(flow.writers(list, ins, register)) end
            add(setters_of(list, ins))
         end
      end
   end
   add(roots)
   return found
end

--- The instructions that can run from one on, before the next lookup.
---@param lookup tidemill.Lookup
---@param at integer
---@return table<integer, true>
local function after(lookup, at)
   return flow.reached(lookup.list, at, function(_, to) return to ~= lookup.test.at end)
end

--- Whether an instruction gives the entry, or a part of it.
---@param lookup tidemill.Lookup
---@param ins table
---@return boolean
local function is_entry(lookup, ins)
   for _, write in ipairs(lookup.writes) do
      if ins.slot and ins.slot:sub(1, #write.slot) == write.slot then return true end
   end
   for _, value in ipairs(lookup.values) do
      if ins == value then return true end
   end
   local base = ins.op:find("^TGET") and flow.origin(lookup.list, ins, ins.b)
   return base and is_entry(lookup, base) or false
end

--- Whether an instruction returns, sets a member of a table from before, or calls a parameter.
---@param lookup tidemill.Lookup
---@param ins tidemill.Access
---@param own table<integer, boolean> the instructions of its side
---@return boolean
local function leaves(lookup, ins, own)
   if bytecode.returns(ins) then return true end
   if ins.write or not (ins.op:find("^TSET") or ins.op:find("^CALL")) then return false end
   local target = flow.origin(lookup.list, ins, ins.reads[1])
   return not target or ins.op:find("^TSET") ~= nil and not own[target.at]
end

--- Whether an instruction lies on a path that fills the entry. Other misses happen again.
---@param lookup tidemill.Lookup
---@param at integer
---@return boolean
local function is_with_fill(lookup, at)
   for _, write in ipairs(lookup.writes) do
      if after(lookup, write.at)[at] or after(lookup, at)[write.at] then return true end
   end
   return false
end

--- The instructions by which something leaves a side, or gets into the code of both sides.
---@param lookup tidemill.Lookup
---@param own table<integer, boolean> true if only this side runs it, false if both do
---@return tidemill.Access[]
---@return boolean is_tested the code of both sides tests one of them
local function exits_of(lookup, own)
   local list, exits, is_tested = lookup.list, {}, false
   for at, is_own in pairs(own) do
      if is_own and leaves(lookup, list[at], own) then exits[#exits + 1] = list[at] end
      for _, register in ipairs(not (is_own or list[at].write) and list[at].reads or {}) do
         for _, writer in ipairs(flow.writers(list, list[at], register)) do
            if own[writer.at] then
               exits[#exits + 1], is_tested = writer, is_tested or bytecode.is_test(list[at])
            end
         end
      end
   end
   return exits, is_tested
end

---@param lookup tidemill.Lookup
---@param side table<integer, true>
---@param other table<integer, true>
---@param is_miss boolean?
---@return table<string|table, tidemill.Access> ingredients by name; an earlier value is its own key
---@return boolean has_test
local function ingredients_of(lookup, side, other, is_miss)
   local own, found, has_test = {}, {}, false
   for at in pairs(side) do
      own[at] = not other[at]
      has_test = has_test or own[at] and bytecode.is_test(lookup.list[at])
   end
   local exits, is_tested = exits_of(lookup, own)
   for i = is_miss and #exits or 0, 1, -1 do
      if not is_with_fill(lookup, exits[i].at) then table.remove(exits, i) end
   end
   sources_of(lookup.list, exits, function(ins)
      if is_entry(lookup, ins) then return false end
      -- The record may go into the entry, but it is not the entry.
      if ins.op == "RET1" and not flow.origin(lookup.list, ins, ins.a) then found.record = ins end
      local passes_on = flow.copies(ins) or ins.op:find("^RET[1M]?$") or ins.op:find("^CALL")
         and own[ins.at] or ins.constant == "unpack"
      if not passes_on then found[own[ins.at] and name_of(ins) or ins] = ins end
      return own[ins.at]
   end)
   return found, has_test or is_tested
end

--- Whether the function uses the nil of a miss, as in `local old = t[k] ... return old`.
---@param lookup tidemill.Lookup
---@param miss table<integer, true>
---@return boolean
local function uses_missed(lookup, miss)
   for at in pairs(miss) do
      local ins = lookup.list[at]
      for _, register in ipairs(at > lookup.test.at and ins.reads or {}) do
         local origins = flow.origins(lookup.list, ins, register)
         if #origins == 1 and origins[1] == lookup.test.takes[1] then return true end
      end
   end
   return false
end

--- Whether a side can end without one of its instructions, as with the nil for a key that has no
--- value.
---@param list tidemill.Access[]
---@param first integer
---@param avoided tidemill.Access
---@return boolean
local function can_avoid(list, first, avoided)
   for at in pairs(flow.reached(list, first, function(ins) return ins ~= avoided end)) do
      if at ~= avoided.at and bytecode.returns(list[at]) then return true end
   end
   return false
end

--- Add the ingredients that only one side has.
---@param found table<string|table, tidemill.Access>
---@param list tidemill.Access[]
---@param first integer of the side
---@param own table<string|table, tidemill.Access>
---@param other table<string|table, tidemill.Access>
local function add_differences(found, list, first, own, other)
   for name, ins in pairs(own) do
      if not (other[name] or name == NOTHING and can_avoid(list, first, ins)) then
         found[name] = ins
      end
   end
end

--- Remove the ingredients of the entry, since a miss may compute it again.
---@param found table<string|table, tidemill.Access>
---@param lookup tidemill.Lookup
---@return boolean repeats_part the miss may compute only a part of it
local function drop_entry(found, lookup)
   local of_entry, repeats_part = sources_of(lookup.list, lookup.values), false
   for ins in pairs(of_entry) do
      local same = found[name_of(ins)]
      repeats_part = repeats_part or same and not (of_entry[same] or is_entry(lookup, ins))
      found[ins], found[name_of(ins)] = nil, nil
   end
   return repeats_part
end

--- Whether a miss may do something else than a hit. It surely does if one of them has a constant
--- of its own, and no further test or call can make up for that.
---@param lookup tidemill.Lookup
---@return boolean may_differ
---@return boolean is_sure
function M.differs(lookup)
   local at = lookup.test.at
   local first_of_hit = lookup.first == at + 1 and at + 2 or at + 1
   local miss, hit = after(lookup, lookup.first), after(lookup, first_of_hit)
   local of_miss, miss_tests = ingredients_of(lookup, miss, hit, true)
   local of_hit, hit_tests = ingredients_of(lookup, hit, miss)
   local is_open, has_constant, found = miss_tests or hit_tests, false, {}
   add_differences(found, lookup.list, lookup.first, of_miss, of_hit)
   local repeats_part = drop_entry(found, lookup)
   add_differences(found, lookup.list, first_of_hit, of_hit, of_miss)
   for name, ins in pairs(found) do
      is_open = is_open or ins.op:find("GET") ~= nil
      has_constant = has_constant or tostring(name):find("^K") ~= nil
   end
   return next(found) ~= nil or repeats_part or uses_missed(lookup, miss),
      has_constant and not is_open
end

--- Whether some instructions rest on chance or on the clock.
---@param lists tidemill.Accesses
---@param list tidemill.Access[]
---@param roots tidemill.Access[]
---@param counts (fun(ins: table): boolean?)? which instructions are followed
---@return boolean may_vary
---@return boolean is_sure otherwise a helper uses them, perhaps for something else
function M.varies(lists, list, roots, counts)
   local waiting, seen = {}, {}
   for ins in pairs(sources_of(list, roots, counts)) do
      if ins.varies then return true, true end
      waiting[#waiting + 1] = ins
   end
   for _, ins in ipairs(waiting) do -- the list grows
      if ins.varies then return true, false end
      for _, helper in ipairs(ins.helpers or {}) do
         for _, inner in ipairs(seen[helper] and {} or lists[helper]) do
            waiting[#waiting + 1] = inner
         end
         seen[helper] = true
      end
   end
   return false, false
end

--- A text that is the same for two loads if their tables and keys have the same ingredients.
---@param list tidemill.Access[]
---@param load tidemill.Access
---@return string
local function address_of(list, load)
   local names, seen = {}, {}
   local key = load.op == "TGETV" and flow.origins(list, load, load.c) or { load }
   for ins in pairs(sources_of(list, key)) do
      local name = ins.op == "PARAM" and ins.op .. ins.a or name_of(ins)
      names[#names + 1], seen[name] = not (seen[name] or flow.copies(ins)) and name or nil, true
   end
   table.sort(names)
   return load.slot .. table.concat(names, " ")
end

--- Whether a load is a lookup, or comes after one of the same key on every path.
---@param list tidemill.Access[]
---@param load tidemill.Access
---@return boolean
function M.is_looked_up(list, load)
   local address, test = address_of(list, load), list[load.at + 1]
   if test.op:find("^IS..P") and test.d == 1 then return true end -- `== false`: it has no value
   return load.is_lookup or not flow.reached(list, 1, function(ins)
      ---@cast ins tidemill.Access
      return not (ins.is_lookup and address_of(list, ins) == address)
   end)[load.at]
end

return M
