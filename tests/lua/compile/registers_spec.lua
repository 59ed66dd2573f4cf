-- Goal: all instructions that may have written to a register are found, and no others.
-- Method: the writers of what small functions return.
require "half"
local bytecode = require "tidemill.analysis.bytecode"
local registers = require "tidemill.compile.registers"

local function writers_of_result(body)
   local f = assert(loadstring("return function(a, b) " .. body .. " end"))()
   local list = bytecode.instructions(f)
   local names = {}
   for i, pc in ipairs(registers.writers(list)(#list, list[#list].a)) do
      names[i] = pc == registers.ENTRY and "entry" or list[pc].op
   end
   table.sort(names)
   return table.concat(names, " ")
end

it("a later write hides an earlier one", function()
   assert.equal("entry", writers_of_result "return a")
   assert.equal("KSTR", writers_of_result "a = {} a = 'x' return a")
end)

it("each branch and each round of a loop counts", function()
   assert.equal("TNEW entry", writers_of_result "if b then a = {} end return a")
   assert.equal("TGETS entry", writers_of_result "for _ = 1, b do a = a.x end return a")
end)

it("a test that copies writes only if it jumps", function()
   assert.equal("ISTC TNEW", writers_of_result "local x = 1 x = a or {} return x")
end)
