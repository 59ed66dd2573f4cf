-- Goal: a wrong pattern or network in a function is refused before a record reaches it.
local half = require "half"

local function filter(code)
   return "lines:filter(function(l)\nreturn " .. code .. " end):print()"
end

it("what a function spells out is checked when the script is loaded", function()
   assert.matches("^job.lua:2: mill.regex: missing closing parenthesis",
      half.plan_refusal(filter "mill.regex('(a'):test(l)"))
   assert.matches('^job.lua:2: mill.network: "x" is not a network',
      half.plan_refusal(filter "mill.network('x'):contains(l)"))
end)

it("a part of a pattern is not one", function()
   assert.is_table(half.plan(filter "mill.regex('(' .. l .. ')'):test(l)"))
end)
