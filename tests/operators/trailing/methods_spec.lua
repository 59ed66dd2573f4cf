-- Goal: over and ewma refuse what they cannot do, with the way on. Method: the refusals of scripts.
local half = require "half"
local rooms = require "tidemill.api.rooms"

local PAIRS = "values:event_time('t'):key_by('k')"

it("each mistake is named", function()
   for text, message in pairs {
      [":over(60):count()"] = 'over: the size must be a duration such as "10m", not 60',
      [":over('0s'):count()"] = "the size must be a duration",
      [":over('40000d'):count()"] = "the size must be at most 36500d",
      [":over('1h', { emit = 'update' }):count()"] = "emit",
      [":over('1h'):percentile(50)"] = "Use sliding",
      [":over { rows = 3 }:list()"] = "3 then table.remove(list, 1) end; state:update(list); "
         .. "return k, list end",
      [":over { rows = 4 }:summarize { p = mill.percentile(50) }"] = "if #list > 4 then",
      [":over { rows = 'all' }:list()"] = "Use running()",
      [":over():count()"] = 'write over { rows = 10 } or over { rows = "all" }',
      [":over {}:count()"] = 'over: needs rows = "all", or a number of rows',
      [":over { rows = 1.5 }:count()"] = "a whole number from 1 to 1000000000, not 1.5",
      [":over('1h', { rows = 3 }):count()"] = "a duration or rows, not both",
      [":over { rows = 1 }:previous()"] = "write rows = 2",
      [":over('1h'):values()"] = "needs an aggregate first",
      [":over('1h'):median()"] = 'trailing windows have no aggregate "median"; there are count',
      [":over('1h'):count('n > 1')"] = "write a condition as a function",
      [":over('1h'):sum(1)"] = "sum: needs a function",
      [":over('1h'):summarize { d = mill.approx_distinct() }"] = "d is mill.approx_distinct, which",
      [":ewma('temperature', '1m')"] = "the half-life, its first argument, must be a duration",
      [":values():over('1h'):count()"] = "over: works on pairs",
   } do
      local refusal = half.plan_refusal(PAIRS .. text .. ":print()")
      assert.truthy(refusal:find(message, 1, true), refusal)
   end
end)

it("each declared aggregate gives pairs with a time", function()
   for name in pairs(rooms.METHODS.Trailing) do
      local call = name == "summarize" and "summarize { n = mill.count() }" or name .. "()"
      local node = half.plan(("%s:over('1h'):%s:print()"):format(PAIRS, call)).stages[1].node
      assert.truthy(node.keyed and node.event and node.refuses_late, name)
   end
end)
