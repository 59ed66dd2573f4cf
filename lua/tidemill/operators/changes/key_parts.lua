--- Finds out from a script whether its keys are lists, and how many parts they have.
local field_names = require "tidemill.api.field_names"
local jutil = require "jit.util"
local vmdef = require "jit.vmdef"

local band, rshift = bit.band, bit.rshift

local M = {}

local JUMP = 13 -- the kind of an operand, of LuaJIT's lj_bc.h

-- With one of these, a list may have more parts than its instructions show.
local INEXACT = { JMP = true, FORI = true, TSETM = true, TDUP = true }

--- Follow an instruction.
---@param f function
---@param ins integer
---@param lengths table<integer, integer?> by register, while it holds a new table
---@return string op
---@return integer? length of the table that its register A had
local function step(f, ins, lengths)
   local at, a, b = band(ins, 255) * 6, band(rshift(ins, 8), 255), rshift(ins, 24)
   local op, length = vmdef.bcnames:sub(at + 1, at + 6):match "%S+", lengths[a]
   if op == "TSETB" then
      lengths[b] = lengths[b] and math.max(lengths[b], band(rshift(ins, 16), 255))
   elseif op == "TDUP" then
      lengths[a] = table.maxn(jutil.funck(f, -rshift(ins, 16) - 1))
   elseif not op:find "^RET" then
      lengths[a] = op == "TNEW" and 0 or nil
   end
   return op, length
end

--- The lengths that hold on both ways to an instruction.
---@param lengths table<integer, integer?>
---@param other table<integer, integer?>? nil: there is no other way
---@return table<integer, integer?> lengths a new table
local function shortest(lengths, other)
   local both = {}
   for register, length in pairs(lengths) do
      local own = (other or lengths)[register]
      both[register] = own and math.min(own, length)
   end
   return both
end

--- Like M.count, by the lists `{a, b, ...}` that a function returns first.
---@param f function
---@return integer? count
---@return boolean? is_exact
local function count_fewest(f)
   local lengths, by_goal, fewest, is_exact = {}, {}, math.huge, true
   for pc = 1, jutil.funcinfo(f).bytecodes - 1 do
      local ins, mode = assert(jutil.funcbc(f, pc))
      lengths = shortest(lengths, by_goal[pc])
      local op, length = step(f, ins, lengths)
      if op:find "^CALLM?T" then return nil end
      if op:find "^RET" then fewest = math.min(fewest, length or 0) end
      if band(rshift(mode, 7), 15) == JUMP then
         local goal = pc + 1 + rshift(ins, 16) - 0x8000
         by_goal[goal] = shortest(lengths, by_goal[goal])
      end
      is_exact = is_exact and not INEXACT[op]
   end
   return fewest > 0 and fewest < math.huge and fewest or nil, is_exact
end

--- How many parts the lists have that a function gives as keys. That includes a nil at the end,
--- which the list itself does not show.
---@param f function of the script, or for the names of fields
---@return integer? count nil: a key may be a single value, or its length is not known
---@return boolean? is_exact otherwise a key may have more parts
function M.count(f)
   if field_names.only(f) or not jutil.funcinfo(f).bytecodes then return nil end
   local names = field_names.of(f)
   if names[1] then return #names, true end
   return count_fewest(f)
end

return M
