--- Tells by their bytecode which functions of the script change nothing outside of themselves, so
--- that the engine may take a faster way. compile/captured.lua finds the changes for messages.
local M = {}

local jutil = require "jit.util"
local band, rshift = bit.band, bit.rshift

--- The opcode of an instruction of a function. The opcodes below are found by compiling small
--- functions, because jit.vmdef, which has their names, is not always installed.
local function opcode(f, pc)
   return band(jutil.funcbc(f, pc), 0xff)
end

local probe_value -- luacheck: ignore 231
local probe_table = {}

local USETV = opcode(function(v) probe_value = v end, 1)
local USETN = opcode(function() probe_value = 1 end, 1)
local USETS = opcode(function() probe_value = "s" end, 1)
local USETP = opcode(function() probe_value = nil end, 1)
local UGET = opcode(function() return probe_table.x end, 1)
local GGET = opcode(function() return probe_global.x end, 1) -- luacheck: ignore 113
local GSET = opcode(function(v) probe_global = v end, 1) -- luacheck: ignore 111
-- In these, the first instruction fetches the table or function, and the second one is wanted.
local TSETS = opcode(function(v) probe_table.x = v end, 2)
local TSETV = opcode(function(k, v) probe_table[k] = v end, 2)
local TSETB = opcode(function(v) probe_table[1] = v end, 2)
local CALL = opcode(function(f) f() end, 2)
local VARG = opcode(function(f, ...) f(...) end, 2)
local CALLM = opcode(function(f, ...) f(...) end, 3)
local KNIL = opcode(function() local a, b = nil, nil return a, b end, 1)
local LOOP = opcode(function(done) repeat until done end, 1)
local FNEW = opcode(function() return function() end end, 1)

local ASSIGNS = { [USETV] = true, [USETN] = true, [USETS] = true, [USETP] = true, [GSET] = true }
local GETS = { [UGET] = true, [GGET] = true }
local IMPURE = { [GGET] = true, [FNEW] = true, [LOOP] = true } -- a loop may never end
local SCALARS = { number = true, string = true, boolean = true }
local WRITES = { [TSETS] = true, [TSETV] = true, [TSETB] = true }
-- These write to their register and to all registers after it.
local FILLS = { [CALL] = true, [CALLM] = true, [VARG] = true, [KNIL] = true }

--- Whether a function is the script's: neither written in C, nor one of the library.
local function is_scripts(f)
   local info = jutil.funcinfo(f)
   return info.proto ~= nil and not info.source:match("^[=@]tidemill%.")
end

--- Whether a function assigns to a captured or global variable, or writes into its table.
---@param f function of the script
---@return boolean
local function changes_variable(f)
   local captured = {} -- the registers that hold the value of such a variable
   for pc = 1, jutil.funcinfo(f).bytecodes - 1 do
      local ins = jutil.funcbc(f, pc)
      local op, a = band(ins, 0xff), band(rshift(ins, 8), 0xff)
      if ASSIGNS[op] or WRITES[op] and captured[rshift(ins, 24)] then return true end
      if FILLS[op] then
         for register = a, 255 do captured[register] = nil end
      elseif not WRITES[op] then
         captured[a] = GETS[op]
      end
   end
   return false
end

local VALUES_MAX = 10000 -- functions and tables that is_tame looks at

--- The values that a function can reach: captured variables and globals. The list is empty for the
--- library's own functions.
local function reached_by(f)
   local info, list = jutil.funcinfo(f), {}
   if not is_scripts(f) then return list end
   for i = 1, info.upvalues do
      local _, value = debug.getupvalue(f, i)
      list[#list + 1] = value
   end
   list[#list + 1] = getfenv(f)
   return list
end

--- Whether a function, and every function that it can call, changes nothing outside of itself. Then
--- its arguments and results do not change between its calls. False if it reaches too many values.
---@return boolean
---@return table? reached the tables and functions that it can reach, as a set
function M.is_tame(f)
   local waiting, seen = { f }, {}
   local count, i = 1, 1
   while i <= count do
      local v = waiting[i]
      local is_function = type(v) == "function"
      if is_function and #reached_by(v) > 0 and changes_variable(v) then return false end
      for _, member in pairs(is_function and reached_by(v) or v) do
         local kind = type(member)
         if (kind == "function" or kind == "table") and not seen[member] then
            seen[member], count = true, count + 1
            waiting[count] = member
         end
      end
      i = i + 1
      if i > VALUES_MAX then return false end
   end
   return true, seen
end

--- Whether a function of one parameter uses nothing else but constants, and captured numbers,
--- strings and booleans that it does not change.
---@param f function
---@return boolean
function M.is_pure(f)
   local info = jutil.funcinfo(f)
   if not is_scripts(f) or info.params ~= 1 or info.isvararg then return false end
   for i = 1, info.upvalues do
      if not SCALARS[type(select(2, debug.getupvalue(f, i)))] then return false end
   end
   for pc = 1, info.bytecodes - 1 do
      local op = opcode(f, pc)
      if ASSIGNS[op] or IMPURE[op] then return false end
   end
   return true
end

return M
