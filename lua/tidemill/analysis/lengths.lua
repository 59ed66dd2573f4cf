--- Counts the elements of the lists `{a, b, ...}` that a function returns first. The count decides
--- which keys a join takes for null, so a more exact one would change the rows of released jobs.
local bytecode = require "tidemill.analysis.bytecode"
local collections = require "tidemill.values.collections"

local M = {}

---@alias tidemill.Lengths table<integer, integer?> by register, while it holds a new table

-- With one of these, a list may have more elements than its instructions show.
local INEXACT = collections.set_of "JMP FORI TSETM TDUP"

--- The lengths that hold on both ways to an instruction.
---@param lengths tidemill.Lengths
---@param other tidemill.Lengths? nil: there is no other way
---@return tidemill.Lengths lengths a new table
local function shortest(lengths, other)
   local both = {}
   for register, length in pairs(lengths) do
      local own = (other or lengths)[register]
      both[register] = own and math.min(own, length)
   end
   return both
end

---@param ins tidemill.Instruction that does not return
---@param lengths tidemill.Lengths
local function step(ins, lengths)
   if ins.op == "TSETB" then
      lengths[ins.b] = lengths[ins.b] and math.max(lengths[ins.b], ins.c)
   else
      lengths[ins.a] = bytecode.makes_table(ins) and table.maxn(ins.literal or {}) or nil
   end
end

--- The fewest elements. That includes a nil at the end, which the list itself does not show.
---@param list tidemill.Instruction[]
---@return integer? count nil: the function may return something else
---@return boolean? is_exact otherwise a list may have more
function M.of(list)
   local lengths, by_goal, fewest, is_exact = {}, {}, math.huge, true
   for at, ins in ipairs(list) do
      lengths = shortest(lengths, by_goal[at])
      if ins.op:find "^CALLM?T" then return nil end
      if bytecode.returns(ins) then
         fewest = math.min(fewest, lengths[ins.a] or 0)
      else
         step(ins, lengths)
      end
      if ins.goal then by_goal[ins.goal] = shortest(lengths, by_goal[ins.goal]) end
      is_exact = is_exact and not INEXACT[ins.op]
   end
   return fewest > 0 and fewest < math.huge and fewest or nil, is_exact
end

return M
