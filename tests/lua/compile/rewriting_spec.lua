-- Goal: a function with other instructions is the same function otherwise: its captured variables,
-- its lines, the functions in it.
-- Method: small functions.
require "half"
local bytecode = require "tidemill.analysis.bytecode"
local rewriting = require "tidemill.compile.rewriting"

local function compile(text) return assert(loadstring(text, "@job.lua")) end

--- Give back the number 2 instead of 1.
local function return_two(f)
   local changes = {}
   for pc, ins in ipairs(bytecode.instructions(f)) do
      local is_one = ins.op == "KSHORT" and ins.d == 1
      changes[pc] = is_one and rewriting.encode("KSHORT", ins.a, 2) or nil
   end
   return rewriting.rewrite(f, changes, 3)
end

it("instructions are changed, and nothing else", function()
   local f, get = compile [[
      local count = 0
      return function(e)
         count = count + 1
         local inner = function() return 1 end
         if e then return e.x.y end
         return 1, inner(), count
      end, function() return count end]]()
   local changed = return_two(f)
   assert.same({ 1, 1, 1 }, { f() })
   assert.same({ 2, 1, 2 }, { changed() })
   assert.equal(2, get())
   assert.same({ pcall(f, {}) }, { pcall(changed, {}) })
   assert.equal(getfenv(f), getfenv(changed))
end)

it("a function that would need too many registers is left alone", function()
   assert.is_nil(rewriting.rewrite(compile "return 1", {}, 250))
end)

it("a function without lines can be changed, too", function()
   local f = assert(loadstring(string.dump(compile "return 1", true)))
   assert.equal(2, return_two(f)())
end)

it("registers above another one move up, and no other operand", function()
   local f = compile "local a, b, c, d = ... a = b.x d = d[c] c = a(b, d) return 200"
   local function moved(op)
      for _, ins in ipairs(bytecode.instructions(f)) do
         if ins.op == op then
            local word = rewriting.move_registers(ins, 1, 10)
            return ("%08x"):format(word), ("%08x"):format(rewriting.encode(op, ins.a, ins.d))
         end
      end
   end
   local after, before = moved("TGETS") -- a = b.x: registers 0 and 1
   assert.equal(before, after)
   after, before = moved("TGETV") -- d = d[c]: 3, 3 and 2
   assert.equal("030203", before:sub(1, 6))
   assert.equal("0d0c0d", after:sub(1, 6))
   after, before = moved("KSHORT")
   assert.equal("00c8", before:sub(1, 4))
   assert.equal("00c8", after:sub(1, 4))
end)
