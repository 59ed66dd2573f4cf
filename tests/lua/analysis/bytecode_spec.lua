-- Goal: a script's functions are read as they are written, at every optimization of the compiler.
-- Method: small functions.
local half = require "half"
local bytecode = require "tidemill.analysis.bytecode"

local function compile(text) return assert(loadstring(text, "@job.lua")) end

it("functions inside of functions are visited", function()
   local globals = {}
   bytecode.each_function(compile "return function() a() return function() b = 1 end end",
      function(list)
         for _, ins in ipairs(list) do
            if ins.op:find("^G[GS]ET$") then globals[#globals + 1] = ins.op .. ins.constant end
         end
      end)
   assert.same({ "GGETa", "GSETb" }, globals)
end)

it("functions are reached through what they captured, once each", function()
   local f, g, h = compile [[
      local h = function() end
      local g = function() return h, print end
      return function() return g, h end, g, h]]()
   assert.same({ f, g, h }, bytecode.reach(f))
   assert.same({}, bytecode.reach(print))
   assert.same({}, bytecode.reach(nil))
   assert.same({ f, g }, bytecode.reach(f, { [h] = true }))
end)

it("an instruction tells which registers it reads", function()
   local function reads(body, op)
      for _, ins in ipairs(bytecode.instructions(compile("local a, b, c = ... " .. body))) do
         if ins.op == op then return ins.reads end
      end
   end
   assert.same({ 1, 0, 2 }, reads("b[c] = a", "TSETV"))
   assert.same({ 3, 5, 6 }, reads("a(b, c)", "CALL"))
   assert.same({ 3, 5, 6 }, reads("return a(b, ...)", "CALLMT"))
   assert.same({ 0, 2 }, reads("return a & c", "BAND"))
end)

it("a function is read as it was written, also after LuaJIT has compiled its loop", function()
   local f = compile "local n = 0 for i = 1, 1000 do n = n + i end return n"
   local before = bytecode.instructions(f)
   half.compile_afresh(f)
   assert.is_number(bytecode.marks(f)[1].trace)
   assert.are_not.same(before, bytecode.as_patched(f))
   assert.same(before, bytecode.instructions(f))
end)
