--- Finds where a function of the script changes a captured variable, or a table in one. Each worker
--- has its own captured variables, so such a function sees only some of the records, and loses what
--- it collected in a crash.
---
--- A *slot* names a variable and the keys that lead into it. Each part ends with "/". The key "#"
--- is a position in a list, and "*" is any other computed key.
local bytecode = require "tidemill.analysis.bytecode"
local flow = require "tidemill.analysis.flow"
local lists = require "tidemill.values.lists"

local M = {}

---@class tidemill.Access an instruction of bytecode.lua, with more fields
---@field line integer
---@field slot string? that it loads or writes
---@field name string? of the slot's variable
---@field is_global boolean?
---@field how string? if it writes: "assigns to" or "writes into"
---@field clears boolean? it empties the table of its slot
---@field appends boolean? it is a call such as table.insert

local CHANGING = { insert = true, remove = true, rawset = true, clear = true }
local NAMES = { [lists.insert] = "insert", [lists.remove] = "remove", [rawset] = "rawset" }
local FIRST_ARGUMENT = 2 -- registers after the function

--- The instruction that may have loaded a register from a slot.
---@param list table[] of M.accesses
---@param ins table
---@param register integer
---@return tidemill.Access?
function M.load_of(list, ins, register)
   for _, origin in ipairs(flow.origins(list, ins, register)) do
      if origin.slot and not origin.how then return origin end
   end
   return nil
end

--- Whether an instruction gives a register the index of a loop, or a count that each call begins.
---@param list table[]
---@param ins table
---@param register integer
---@return boolean
local function gives_position(list, ins, register)
   if ins.op == "KSHORT" or ins.op:find("FORI$") then return true end
   if ins.a ~= register then return false end
   if ins.op == "ADDVN" then
      return ins.b == register and (flow.origin(list, ins, register) or ins).op == "KSHORT"
   end
   local call = ins.op == "ITERC" and flow.origins(list, ins, register - 3)[1] or ins
   return call ~= ins and (flow.writer(list, call, call.a) or call).constant == "ipairs"
end

---@param list table[]
---@param ins table that indexes a table
---@return string
local function key_of(list, ins)
   if ins.constant then return "." .. ins.constant:gsub("[/*#]", "_") end
   for _, origin in ipairs(ins.op:find("V$") and flow.origins(list, ins, ins.c) or {}) do
      if not gives_position(list, origin, ins.c) then return "*" end
   end
   return "#"
end

--- The name of the library's function that a call has, if it changes its first argument.
---@param f function
---@param list table[]
---@param call table
---@return string?
local function change_by(f, list, call)
   local callee = flow.origin(list, call, call.a) or call
   local name
   if callee.op == "TGETS" then
      name = callee.name == "table" and callee.constant
   elseif callee.op == "GGET" then
      name = callee.constant == "rawset" and callee.constant
   elseif callee.op == "UGET" then -- a local copy, such as tinsert
      local value = select(2, debug.getupvalue(f, callee.d + 1))
      name = NAMES[value] or not bytecode.reach(value)[1] and callee.name:match("clear$")
   end
   return CHANGING[name] and call.c > 1 and name or nil
end

---@param ins table
---@param base tidemill.Access?
---@param keys string? only needed with a base
---@param how string?
local function extend(ins, base, keys, how)
   if not base then return end
   ins.slot, ins.name, ins.is_global, ins.how = base.slot .. keys, base.name, base.is_global, how
end

---@param f function
---@param ins table that loads, or assigns to, a captured or global variable
local function mark_variable(f, ins)
   ins.how = ins.op:find("SET") and "assigns to" or nil
   if ins.op:find("^G") then
      ins.slot, ins.name, ins.is_global = ins.constant .. "/", ins.constant, true
   else
      local number = (ins.how and ins.a or ins.d) + 1
      ins.slot, ins.name = tostring(debug.upvalueid(f, number)) .. "/", debug.getupvalue(f, number)
   end
end

--- The instructions of a function, in which those that load or write a slot are marked.
---@param f function
---@return tidemill.Access[]
function M.accesses(f)
   local list = bytecode.instructions(f)
   for _, ins in ipairs(list) do
      local change = ins.op:find("^CALL") and change_by(f, list, ins)
      if ins.op:find("^[UG][GS]ET") then
         mark_variable(f, ins)
      elseif ins.op:find("^T[GS]ET[VSB]") then
         local base = M.load_of(list, ins, ins.b)
         extend(ins, base, base and key_of(list, ins) .. "/", ins.op:find("^TS") and "writes into")
      elseif change then
         ins.clears, ins.appends = change == "clear", change ~= "clear"
         extend(ins, M.load_of(list, ins, ins.a + FIRST_ARGUMENT), ins.clears and "" or "*/",
            "writes into")
      end
   end
   return list
end

--- The first write to each captured variable that a function changes.
---@param f any
---@return tidemill.Access[]
function M.find(f)
   local found, seen = {}, {}
   local info = type(f) == "function" and debug.getinfo(f, "S")
   if not info or info.what == "C" or info.source:find("^[=@]tidemill%.") then return found end
   for _, ins in ipairs(M.accesses(f)) do
      if ins.how and not ins.is_global and not seen[ins.name] then
         found[#found + 1], seen[ins.name] = ins, true
      end
   end
   return found
end

---@param write tidemill.Access
---@param with_line boolean?
---@return string
function M.text_of(write, with_line)
   return ("%s the captured variable %q%s: each worker has its own copy, and a crash loses it; "
      .. "keep state with map_with_state"):format(write.how, write.name,
      with_line and (" (line %d)"):format(write.line) or "")
end

--- An operator's functions, always in the same order.
---@param node table
---@return function[]
local function functions_of(node)
   local list = { node.fn }
   for _, f in ipairs(node.other_fns or {}) do list[#list + 1] = f end
   for _, name in ipairs { "init", "add", "merge", "result" } do
      list[#list + 1] = node.acc and node.acc[name]
   end
   return list
end

--- Warnings for all functions of a plan.
---@param plan table
---@return string[]
function M.warnings(plan)
   local warnings = {}
   for _, operator in ipairs(plan.operators) do
      -- An output's function runs in one place, not in each worker.
      for _, f in ipairs(operator.node.output and {} or functions_of(operator.node)) do
         for _, write in ipairs(M.find(f)) do
            warnings[#warnings + 1] = operator.label .. " " .. M.text_of(write, true)
         end
      end
   end
   return warnings
end

return M
