-- Goal: all instructions that may have written to a register are found, and no others.
-- Method: the writers of what small functions return.
require "half"
local bytecode = require "tidemill.analysis.bytecode"
local flow = require "tidemill.analysis.flow"

local function writers_of_result(body, find)
   local f = assert(loadstring("return function(a, b) " .. body .. " end"))()
   local list = bytecode.instructions(f)
   local names = {}
   for i, ins in ipairs((find or flow.writers)(list, list[#list], list[#list].a)) do
      names[i] = ins.at == 0 and "entry" or ins.op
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

it("origins pass over copies", function()
   assert.equal("TNEW entry", writers_of_result("local x = a or {} b = x return b", flow.origins))
end)

it("a value is live until each path has overwritten it", function()
   local function is_live(body)
      local f = assert(loadstring("return function(a, b) a = 1 " .. body .. " end"))()
      return flow.is_live(bytecode.instructions(f), 1, 0)
   end
   assert.is_true(is_live "if b then a = 2 end return a")
   assert.is_false(is_live "if b then a = 2 else a = 3 end return a")
end)

it("the writers in a long function are those from which a path leads to the reader", function()
   local list = bytecode.instructions(assert(loadstring("return function(a, b, c) while c do "
      .. ("if c.x then a = b or a elseif c.y then break end for _ = 1, a do b = c.z end "):rep(12)
      .. " end return a, b end"))())
   for register = 0, 2 do
      local function keeps(ins, to)
         return not bytecode.writes(ins, register) or bytecode.is_test(ins) and to ~= ins.at + 1
      end
      local expected, found = {}, {}
      for at, ins in ipairs(list) do
         expected[at], found[at] = {}, {}
         for i, writer in ipairs(flow.writers(list, ins, register)) do found[at][i] = writer.at end
      end
      for from = 0, #list do
         local writes = from == 0 or bytecode.writes(list[from], register)
         for at in pairs(writes and flow.reached(list, from + 1, keeps) or {}) do
            table.insert(expected[at], from)
         end
      end
      assert.same(expected, found)
   end
end)
