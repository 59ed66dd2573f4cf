--- Finds loops that only read fields of the objects in a record's array:
---
---     for _, item in ipairs(order.items) do total = total + item.price end
---
--- In a copy of the function, an iterator of values/elements.lua takes the place of `ipairs`. It
--- serves one loop at a time. That is enough, since a copy has one caller, and recursion calls the
--- script's own function.
local bytecode = require "tidemill.analysis.bytecode"
local collections = require "tidemill.values.collections"
local dumps = require "tidemill.analysis.dumps"
local elements = require "tidemill.values.elements"
local environment = require "tidemill.api.environment"
local flow = require "tidemill.analysis.flow"
local rewriting = require "tidemill.compile.rewriting"

local M = {}

local COPIES_MAX = 32 -- of a function and the local functions that it calls
local HIDDEN_NAME = "(hidden)" -- tracebacks leave such a call out (script/lua_state.c)

---@class tidemill.ElementLoop
---@field callee tidemill.Instruction loads `ipairs`
---@field read tidemill.Instruction reads the array
---@field names string[] the fields that are read of its objects

--- The instruction that loads the function of a call, if there is only one.
---@param list tidemill.Instruction[]
---@param call tidemill.Instruction
---@return tidemill.Instruction
local function callee_of(list, call)
   local writers = flow.writers(list, call, call.a)
   return #writers == 1 and writers[1] or call
end

---@param ins tidemill.Instruction
---@param register integer of a local
---@return boolean
local function may_touch(ins, register)
   return ins.op == "FNEW" or rewriting.uses(ins, register) or bytecode.writes(ins, register)
end

--- The fields that the body of a loop reads of its element; nil if it does anything else with it.
---@param list tidemill.Instruction[]
---@param jump tidemill.Instruction over the body
---@return string[]?
local function fields_read(list, jump)
   local step, names = list[jump.goal], {}
   if step.b < 3 then return {} end -- the loop has only the index
   local element = step.a + 1
   for at = jump.at + 1, jump.goal - 1 do
      local ins = list[at]
      if ins.op == "TGETS" and ins.b == element and ins.a ~= element then
         names[ins.constant] = true
      elseif may_touch(ins, element) then
         return nil
      end
   end
   names = collections.sorted_keys(names)
   return #names <= elements.FIELDS_MAX and names or nil
end

--- Whether a call gives the three values of a `for`, and has one argument.
---@param list tidemill.Instruction[]
---@param call tidemill.Instruction
---@return boolean
local function begins_loop(list, call)
   if call.op ~= "CALL" or call.b ~= 4 or call.c ~= 2 then return false end
   local jump = list[call.at + 1]
   local step = jump.op == "JMP" and list[jump.goal]
   return step and step.op == "ITERC" and step.a == call.a + 3
end

---@param list tidemill.Instruction[]
---@param call tidemill.Instruction
---@return tidemill.ElementLoop? loop if it is over `ipairs(a.b)`, `ipairs(a.b.c)` and so on
local function loop_at(list, call)
   local callee = callee_of(list, call)
   if callee.op ~= "GGET" or callee.constant ~= "ipairs" or not begins_loop(list, call) then
      return nil
   end
   for at = callee.at + 1, call.at - 1 do
      if list[at].op ~= "TGETS" or list[at].line ~= call.line then return nil end
   end
   local names = fields_read(list, list[call.at + 1])
   return names and { callee = callee, read = list[call.at - 1], names = names }
end

--- Make a function that begins the loop as the script does. Its errors have the same line, and the
--- same name for the value with the array.
---@param f function
---@param list tidemill.Instruction[]
---@param read tidemill.Instruction
---@return function? nil if that name is not known
local function make_original(f, list, read)
   local before = list[read.at - 1]
   local head, owner = nil, debug.getlocal(f, read.b + 1)
   if before.op == "TGETS" then
      head = ("(t) t = {[%q] = t}"):format(before.constant)
      owner = ("t[%q]"):format(before.constant)
   end
   if not owner then return nil end
   local text = ("return function%s local a, b, c = ipairs(%s[%q]) return a, b, c end")
      :format(head or ("(" .. owner .. ")"), owner, read.constant):gsub("\n", "n")
   return assert(load(("\n"):rep(read.line - 1) .. text, "@" .. read.path, "t", getfenv(f)))()
end

---@param f any
---@return boolean
local function may_have_loop(f)
   for _, one in ipairs(bytecode.reach(f)) do
      if bytecode.has_constant(one, "ipairs") then return true end
   end
   return false
end

local rewrite

--- @return table? constant for rewriting.load_constants, if a local function has such a loop
local function replace_callee(f, list, call, budget)
   local callee = callee_of(list, call)
   if callee.op ~= "UGET" or not dumps.upvalues(f)[callee.d + 1].is_immutable then return nil end
   local name, value = debug.getupvalue(f, callee.d + 1)
   local made = rewrite(value, budget)
   return made and { ins = callee, name = name, value = made }
end

--- @return table? constant for rewriting.load_constants, if the call begins such a loop
local function replace_ipairs(f, list, call, changes)
   local loop = rawequal(rawget(getfenv(f), "ipairs"), environment.ipairs) and loop_at(list, call)
   local original = loop and make_original(f, list, loop.read)
   if not (loop and original) then return nil end
   local read = loop.read
   changes[read.at] = rewriting.encode("MOV", read.a, read.b)
   return { ins = loop.callee, name = HIDDEN_NAME,
      value = elements.iterator(read.constant, loop.names, original) }
end

---@param f any
---@param budget {copies: integer}
---@return function? nil if nothing changes
function rewrite(f, budget)
   if budget.copies == 0 or not may_have_loop(f) or not dumps.of(f) then return nil end
   budget.copies = budget.copies - 1
   local list, constants, changes = bytecode.instructions(f), {}, {}
   for _, call in ipairs(list) do
      if call.op:find("^CALL") then
         constants[#constants + 1] = replace_ipairs(f, list, call, changes)
            or replace_callee(f, list, call, budget)
      end
   end
   return constants[1] and rewriting.load_constants(f, constants, changes)
end

--- What one loop of the engine may call in place of a function.
---@generic T
---@param f T
---@return T
function M.rewrite(f) return rewrite(f, { copies = COPIES_MAX }) or f end

return M
