-- Goal: the stage that shows one row of each key has a name that stays. Method: nodes.
local changing = require "changing"

local function names_of(text)
   local names = {}
   for _, node in ipairs(changing.node(text).job.nodes) do names[#names + 1] = node.derived_name end
   return names
end

it("its state is named after its reader, not after its place", function()
   assert.same({ "rows of to_files:a" }, names_of "rows():filter(f):to_files('a')")
   assert.same({ "rows of to_files:b", "rows of to_files:a" },
      names_of "rows():to_files('b') rows():to_files('a')")
end)

it("latest() of changing rows is this stage, and a producer", function()
   local node = changing.node("totals():map_to_pair(f):latest()")
   assert.same({ "shown", true }, { node.stage, node.is_producer })
   assert.falsy(node.changes.is_released)
end)
