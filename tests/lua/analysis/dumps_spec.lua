-- Goal: a dump tells which captured variables are assigned. Method: small closures.
local half = require "half"
local dumps = require "tidemill.analysis.dumps"

it("a captured variable is immutable if nothing assigns to it", function()
   local f = half.as_script "local a, b = 1, 2 b = 3 return function() return a, b end"
   assert.same({ { register = 0, is_immutable = true }, { register = 1, is_immutable = false } },
      dumps.upvalues(f))
end)

it("that is unknown if the function around it has captured it too", function()
   local make = half.as_script "local a return function() return function() return a end end"
   assert.same({ { upvalue = 1 } }, dumps.upvalues(make()))
end)
