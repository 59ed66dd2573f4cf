--- What is strange in the functions of a script.
local bytecode = require "tidemill.compile.bytecode"
local has_regex = require("tidemill.api.text").has_regex
local upvalues = require "tidemill.api.upvalues"

local M = {}

local TESTS = {
   IST = true, ISF = true, ISTC = true, ISFC = true, ISEQP = true, ISNEP = true, NOT = true,
}

--- Whether the code asks if a global is there, as in `if jit then`.
local function is_asked(global, after)
   return TESTS[after.op] and (after.a == global.a or after.d == global.a)
end

--- T101: a global that nobody sets. Lua finds out only when a record comes to it.
function M.globals(script, report)
   local known, read = {}, {}
   local function visit(list)
      for i, ins in ipairs(list) do
         local is_read = ins.op == "GGET"
         if ins.op == "GSET" or is_read and is_asked(ins, list[i + 1]) then
            known[ins.constant] = true
         elseif is_read then
            read[#read + 1] = ins
         end
      end
   end
   for _, chunk in pairs(script.chunks) do bytecode.each_function(chunk, visit) end
   for _, ins in ipairs(read) do
      if not known[ins.constant] and rawget(script.env, ins.constant) == nil then
         report("T101", ins, ("there is no %q; define it first, or fix the spelling")
            :format(ins.constant))
      end
   end
end

--- T103: state in a captured variable.
function M.captured(script, report)
   for _, f in ipairs(script.functions) do
      for _, change in ipairs(upvalues.find(f)) do
         change.path = debug.getinfo(f, "S").source:sub(2)
         report("T103", change, ("%s the captured variable %q: each worker has its own copy, and a "
            .. "crash loses it; keep state with map_with_state"):format(change.how, change.name))
      end
   end
end

--- T104: a function that is made again for each record.
function M.closures(script, report)
   for _, f in ipairs(script.functions) do
      for _, ins in ipairs(bytecode.instructions(f)) do
         if ins.op == "FNEW" then
            report("T104", ins, "a function is made for each record, which LuaJIT does not "
               .. "compile; define it once, above the operator, and pass it what it needs")
         end
      end
   end
end

local INSTEAD = {
   match = 'mill.between(s, left, right) or mill.field(s, i), or read the fields with '
      .. 'format = "pattern" or mill.regex',
   gmatch = "flat_map(mill.words), flat_map(mill.split(separator)) or mill.field(s, i), or "
      .. "use matches of a mill.regex",
   gsub = "mill.trim(s), mill.lower(s) or mill.between(s, left, right), or use replace of a "
      .. "mill.regex",
}

--- Whether an instruction fetches a function of strings: s:match or string.match, and not a field.
local function is_of_strings(list, i)
   local ins, before = list[i], list[i - 1]
   if ins.op ~= "TGETS" or not INSTEAD[ins.constant] or not before then return false end
   -- regex:match(s) looks like s:match(pattern), but its argument is not a constant.
   local may_be_regex = ins.constant == "match" and has_regex() and list[i + 1].op ~= "KSTR"
   return before.op == "MOV" and before.a > ins.a and before.a <= ins.a + 2 and not may_be_regex
      or before.op == "GGET" and before.constant == "string" and before.a == ins.b
end

--- T105: a pattern function that runs for each record.
function M.patterns(script, report)
   for _, f in ipairs(script.functions) do
      local list = bytecode.instructions(f)
      for i, ins in ipairs(list) do
         if is_of_strings(list, i) then
            report("T105", ins, ("string.%s keeps LuaJIT from compiling the loop; write %s")
               :format(ins.constant, INSTEAD[ins.constant]))
         end
      end
   end
end

--- Whether instructions append to a list or to a text.
local function appends(list, from, to)
   for i = from, to do
      if list[i].op == "CAT" or list[i].op == "LEN" or list[i].constant == "insert" then
         return true
      end
   end
   return false
end

--- T108: the order of `next`, which differs between workers, in what a function returns.
function M.orders(script, report)
   for _, f in ipairs(script.functions) do
      local list, sorts = bytecode.instructions(f), false
      for _, ins in ipairs(list) do sorts = sorts or ins.constant == "sort" end
      for _, loop in ipairs(sorts and {} or bytecode.loops_of_next(list)) do
         if appends(list, loop.from, loop.to) then
            report("T108", loop.place, "next goes through a table in no fixed order, and this loop "
               .. "makes a list or a string from it; write `in pairs(t)`, which has an order")
         end
      end
   end
end

return M
