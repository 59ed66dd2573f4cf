-- Goal: a field is found if the script tests it for nil, unless the script also expects "".
-- Method: small jobs.
local half = require "half"
local presence = require "tidemill.compile.presence"

local function tested(steps, is_for_table)
   local plan = half.plan("values" .. steps .. ":print()")
   local names = {}
   for i, test in ipairs(presence.tested(plan.job, not is_for_table and plan.sources[1].node)) do
      names[i] = test.name
   end
   return table.concat(names, " ")
end

it("each form of a test is found", function()
   for _, steps in ipairs {
      ':map(e -> e.left.x or "none")', ":map(e -> not e.x)", ":map(e -> e.x == nil)",
      ":map(e -> e.x ~= nil)", ':filter("x")', ":filter(e -> e.x)",
      ":map(function(e) local x = e.x if x then return e.y end end)",
      ':filter(e -> e.y ~= "" and e.x)',
   } do
      assert.equal("x", tested(steps), steps)
   end
end)

it("a script that expects an empty text is right", function()
   for _, steps in ipairs {
      ':map("x")', ":map(e -> e.x)", ':map(e -> e.x or "")', ':filter(e -> e.x and e.x ~= "")',
      ":filter(e -> e.x and #e.x > 0)", ":map(e -> e.x and tonumber(e.x))",
      ':filter(e -> e.x and e.x:match("%S"))', ':filter(e -> e.x and e.x == "a")',
      ":filter(e -> e.x == e.y)", ":filter(e -> e.x > 1)",
      ':filter("x"):filter(e -> e.x ~= "")', ':map(e -> e.x ~= "" and e.x or "none")',
      ':filter(function(e) local has = s -> s ~= "" return e.x and has(e.x) end)',
   } do
      assert.equal("", tested(steps), steps)
   end
end)

it("a test of a source's record says nothing about a side table", function()
   assert.equal("", tested(':filter("x"):map(e -> e.y or 1)', true))
end)
