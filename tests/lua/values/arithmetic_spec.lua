-- Goal: the `math` of scripts is Lua's for Lua numbers, and keeps decimals exact.
-- Method: calls of both.
local half = require "half"
local arithmetic = require "tidemill.values.arithmetic"
local decimal = require("tidemill.values.decimals").make

local own = arithmetic.MATH

it("Lua's values give Lua's results and errors", function()
   local lists = { { 2.5 }, { -3, 2 }, { 7, "8", 2 }, { 5, 4, 3, 2 }, { 1, 2, 9, 4, 0 }, { "9" },
      {}, { {} }, { 1, false } }
   for name, f in pairs(own) do
      for _, list in ipairs(lists) do
         local ran, wanted = pcall(math[name], unpack(list))
         local has_run, came = pcall(f, unpack(list))
         assert.equal(ran, has_run, name)
         assert.is_true(not ran or came == wanted or wanted ~= wanted, name)
      end
   end
end)

it("an error names the script's line", function()
   assert.matches("^job.lua:1: bad argument #1 to 'floor'",
      half.failure(half.as_script, "local x = (...).floor(nil) return x", own))
end)

it("min, max, abs, floor and ceil keep decimals", function()
   local d = decimal "-2.50"
   local all = { own.min(0, d), own.max(d, -3, -7LL), own.abs(d), own.floor(d), own.ceil(d) }
   for i, wanted in ipairs { "-2.50", "-2.50", "2.50", "-3", "-2" } do
      assert.equal("cdata " .. wanted, type(all[i]) .. " " .. all[i])
   end
   assert.same({ -2.5, 1.5 }, { arithmetic.tonumber(d), own.sqrt(decimal "2.25") })
end)
