--- Warns of `math.floor(x / c) * c` with a large x. The quotient is a Lua number, so that it can be
--- an index or the limit of a loop, and the product of two Lua numbers is rounded.
local bytecode = require "tidemill.analysis.bytecode"
local doubts = require "tidemill.api.doubts"
local flow = require "tidemill.analysis.flow"
local integers = require "tidemill.values.integers"
local jutil = require "jit.util"

local M = {}

local ROUNDS = { floor = true, ceil = true }
local SHIFTS = { ADDVN = true, ADDNV = true, SUBVN = true }

--- What a register holds: the name of a variable or field, else its instruction or parameter.
---@return string|table
local function name_of(f, list, ins, register)
   local writer, first = flow.origin(list, ins, register)
   if not writer then return "parameter " .. first end
   return writer.op == "UGET" and jutil.funcuvname(f, writer.d) or writer.constant or writer
end

--- The division whose quotient, perhaps rounded, is in a register.
---@return table?
local function division_in(f, list, ins, register)
   local writer = flow.origin(list, ins, register)
   if not writer or writer.op:find("^DIVV") then return writer end
   if SHIFTS[writer.op] then return division_in(f, list, writer, writer.b) end
   if writer.op ~= "CALL" or not ROUNDS[name_of(f, list, writer, writer.a)] then return nil end
   return division_in(f, list, writer, writer.a + 2)
end

--- Whether a function multiplies a quotient of a line by its divisor.
---@param f function
---@param line integer
---@param divisor number
---@return boolean
function M.multiplies_back(f, line, divisor)
   local list = bytecode.instructions(f)
   local function undoes(ins, quotient, factor)
      local division = division_in(f, list, ins, quotient)
      if not division or division.line ~= line then return false end
      if ins.op ~= "MULVV" then
         return division.op == "DIVVN" and division.c == factor and ins.literal == divisor
      end
      return division.op == "DIVVV"
         and name_of(f, list, ins, factor) == name_of(f, list, division, division.c)
   end
   for _, ins in ipairs(list) do
      if ins.op:find("^MUL") and undoes(ins, ins.b, ins.c) then return true end
      if ins.op == "MULVV" and undoes(ins, ins.c, ins.b) then return true end
   end
   return false
end

--- Look at a division of a large integer.
---@param caller table of debug.getinfo: the function that divides
---@param quotient number
---@param divisor number
function M.check(caller, quotient, divisor)
   local units = math.floor(quotient)
   if integers.WHOLE(units) * divisor == units * divisor then return end
   if not M.multiplies_back(caller.func, caller.currentline, divisor) then return end
   local place = ("%s:%d"):format(caller.short_src, caller.currentline)
   doubts.say("quotient " .. place, ("%s: multiplying x / %s by %s again loses digits, because the "
      .. "product of two Lua numbers is rounded beyond 2^53; to round down exactly, write "
      .. "x - x %% %s"):format(place, divisor, divisor, divisor))
end

return M
