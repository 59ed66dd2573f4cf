--- The lint rules for the functions of a script.
local bytecode = require "tidemill.analysis.bytecode"
local flow = require "tidemill.analysis.flow"
local mistakes = require "tidemill.tools.mistakes"

local M = {}

local TESTS = {
   IST = true, ISF = true, ISTC = true, ISFC = true, ISEQP = true, ISNEP = true, NOT = true,
}

--- Whether the code asks if a global is there, as in `if jit then` or `type(jit)`.
local function is_asked(global, after, before)
   if before and before.op == "GGET" and before.constant == "type" then return true end
   return TESTS[after.op] and (after.a == global.a or after.d == global.a)
end

--- T101: a global that is never set. Lua notices only when a record reaches that code.
function M.globals(script, report)
   local known, read = {}, {}
   local function visit(list)
      for i, ins in ipairs(list) do
         local is_read = ins.op == "GGET"
         if ins.op == "GSET" or is_read and is_asked(ins, list[i + 1], list[i - 1]) then
            known[ins.constant] = true
         elseif is_read then
            read[#read + 1] = ins
         end
      end
   end
   for _, chunk in pairs(script.chunks) do bytecode.each_function(chunk, visit) end
   if script.is_strict then
      read = {}
      for _, f in ipairs(script.functions) do bytecode.each_function(f, visit) end
   end
   for _, ins in ipairs(read) do
      if not known[ins.constant] and rawget(script.env, ins.constant) == nil then
         report("T101", ins, ("there is no %q; define it first, or fix the spelling")
            :format(ins.constant))
      end
   end
end

--- T101 too: a function that `mill` does not have.
function M.of_mill(script, report)
   mistakes.find_unknown_functions(script.job, function(...) report("T101", ...) end)
end

local MAKES = { FNEW = "function", TNEW = "table", TDUP = "table" }

--- Whether an instruction fetches a function of strings: s:gsub or string.gsub, and not a field.
local function is_of_strings(ins, before)
   return before.op == "MOV" and before.a > ins.a and before.a <= ins.a + 2
      or before.op == "GGET" and before.constant == "string" and before.a == ins.b
end

--- Return "function" or "table" if a call of gsub has such a literal as its replacement.
---@param i integer the instruction that fetches gsub
local function replacement_of(list, i)
   local ins, made = list[i], nil
   for j = i + 1, #list do
      local op, a = list[j].op, list[j].a
      if op:find("^CALL") and a == ins.a then return made end
      -- The last value in this register is the third argument.
      if a == ins.a + 4 and not op:find("^TSET") then made = MAKES[op] end
   end
end

--- T105: gsub that looks up or calls something for each match.
function M.patterns(script, report)
   for _, f in ipairs(script.functions) do
      local list = bytecode.instructions(f)
      for i, ins in ipairs(list) do
         local kind = i > 1 and ins.op == "TGETS" and ins.constant == "gsub"
            and is_of_strings(ins, list[i - 1]) and replacement_of(list, i)
         if kind then
            report("T105", ins, ("string.gsub with a %s keeps LuaJIT from compiling the whole "
               .. "loop; replace with a string, in which %%1 is a capture, or loop over gmatch")
               :format(kind))
         end
      end
   end
end

--- Whether an instruction is `s = s .. x`, or `s = x .. s`.
local function extends_text(list, i)
   local ins = list[i]
   for register = ins.b, ins.op == "CAT" and ins.c or -1 do
      local part = flow.writer(list, ins, register)
      if part and part.op == "MOV" and part.d == ins.a then return true end
   end
   return false
end

--- Whether instructions append to a list or to a text.
local function appends(list, from, to)
   for i = from, to do
      local ins, after = list[i], list[i + 1]
      local is_next_index = ins.op == "LEN" and after.op == "ADDVN"
      if is_next_index or ins.constant == "insert" or extends_text(list, i) then return true end
   end
   return false
end

--- T108: the order of `next`, which differs between workers, in what a function returns.
function M.orders(script, report)
   for _, f in ipairs(script.functions) do
      local list, sorts = bytecode.instructions(f), false
      for _, ins in ipairs(list) do sorts = sorts or ins.constant == "sort" end
      for _, ins in ipairs(sorts and {} or list) do
         local iterator = ins.op == "ISNEXT" and flow.writer(list, ins, ins.a - 3)
         if iterator and iterator.op == "GGET" and iterator.constant == "next"
            and appends(list, ins.at + 1, ins.goal - 1) then
            report("T108", ins, "next goes through a table in no fixed order, and this loop "
               .. "makes a list or a string from it; write `in pairs(t)`, which has an order")
         end
      end
   end
end

return M
