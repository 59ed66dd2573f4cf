-- Goal: a script's functions are read as they are written, at every optimization of the compiler.
-- Method: small functions.
require "half"
local bytecode = require "tidemill.analysis.bytecode"

local function compile(text) return assert(loadstring(text, "@job.lua")) end

local function fields_of(text)
   local list = {}
   for i, field in ipairs(bytecode.fields_read(compile("return " .. text)())) do
      list[i] = field.name .. ":" .. field.line
   end
   return table.concat(list, " ")
end

describe("fields_read", function()
   it("finds the fields of the first parameter, with their lines", function()
      assert.equal("a:1 b:2", fields_of "function(e, x) return e.a + x.y,\n e.b.c end")
      assert.equal("a:1 b:1", fields_of "function(e) if e.a == 'x' then return e.b end end")
      assert.equal("a:1", fields_of "function(e) do local e = {} e.x = e.y end return e.a end")
   end)

   it("finds none where the parameter becomes something else", function()
      assert.equal("", fields_of "function(e) e = e.a return e.b end")
      assert.equal("", fields_of "function(e) if e.a then e = {} end return e.b end")
      assert.equal("", fields_of "function(e) e = f() return e.b end")
   end)
end)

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
