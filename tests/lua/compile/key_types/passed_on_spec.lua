local doubts = require "tidemill.api.doubts"
local half = require "half"
local passed_on = require "tidemill.compile.key_types.passed_on"

local TABLE = 'job:postgres { url = "postgres://h/d" }:table("t")'
local FACTS = { ["#"] = { "int4", "float4" }, [".mail"] = "citext AaBb", [".size"] = "float4",
   [".sizes"] = "float4[]" }

--- The columns that are warned of, for the types alone and then for a row.
local function warned_of(steps, key, row)
   local plan = half.plan(TABLE .. steps .. ':to_files("m", { format = "stream" })', nil, 2)
   local found, say = {}, doubts.say
   doubts.say = function(_, text) found[#found + 1] = text:match("the column (.-),") end
   local watch = passed_on.check(plan.stages[1].node, function() return FACTS end)
   watch(key, row)
   watch(key, row)
   doubts.say = say
   return found
end

it("a type is warned of at once, and a real when it is large", function()
   assert.same({ '"mail"' }, warned_of("", { 2 ^ 30, 0.1 }, { size = 2 ^ 24 }))
   assert.same({ '"mail"', '"size"' }, warned_of("", { 1, 1 }, { size = -2 ^ 25 }))
   assert.same({ '"mail"', '"sizes"' }, warned_of("", { 1, 1 }, { sizes = { { 1, 2 ^ 25 } } }))
end)

it("the step that puts events in order hides no column", function()
   assert.same({ '"mail"' }, warned_of(":updates()", { 1, 1 }, {}))
end)

it("a column that is not passed on is not", function()
   assert.same({ "that is in the table's key" },
      warned_of(':map_values("other")', { 1, 2 ^ 25 }, { size = 2 ^ 25 }))
end)
