-- Goal: steps build the cheapest chain, and name their mistakes. Method: the nodes that they add.
local half = require "half"
local prompt_world = require "prompt_world"

it("take turns an earlier sort_by into a top, also through select", function()
   local sorted = prompt_world.stream():sort_by("a"):select("a")
   assert.not_matches("top", prompt_world.kinds(sorted))
   assert.matches("top", prompt_world.kinds(sorted:take(3)))
end)

it("wrong arguments are refused with the right form", function()
   local s = prompt_world.stream()
   assert.matches("as in take%(10%)", half.failure(s.take, s, -1))
   assert.matches("several fields", half.failure(s.sort_by, s, "a", "b"))
   assert.matches("named twice", half.failure(s.select, s, "a", { a = "b" }))
   assert.matches("add by =", half.failure(s.summarize, s, {}, "city"))
end)
