-- Goal: whole numbers beyond 64 bits keep their digits, and compute as Lua numbers.
-- Method: single calls.
require "half"
local long = require("tidemill.values.numbers").long_of

local A, B = "89490200001234567891", "89490200001234567892"

it("equal ones are one object, also after a collection", function()
   local seen = { [long(A)] = 1 }
   collectgarbage()
   assert.same({ 1 }, { seen[long(A)], seen[long(B)] })
end)

it("they are compared exactly", function()
   assert.is_true(long(A) < long(B) and long("-" .. B) < long("-" .. A) and long(A) ~= long(B))
   assert.is_true(long(A) > 18446744073709551615ULL and long("-" .. A) < 0 and long(A) < 1e20)
   assert.is_true(long(A) ~= tonumber(A) and long "18446744073709551616" == 2 ^ 64)
   assert.is_true(long("1" .. ("0"):rep(30)) == 1e30)
   assert.is_false(long(A) == A or long(A) < 0 / 0)
end)

it("arithmetic gives Lua numbers, and texts have all digits", function()
   assert.same({ tonumber(A) / 1e18, tonumber(A) * 2, -tonumber(A) },
      { long(A) / 1e18, 2LL * long(A), -long(A) })
   assert.equal(("sim:%s %s 8.9e+19"):format(A, A),
      "sim:" .. long(A) .. (" %s %.1e"):format(long(A), long(A)))
end)
