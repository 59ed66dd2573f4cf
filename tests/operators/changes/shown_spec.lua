-- Goal: the stage that shows one row of each key has a name of its own. Method: nodes.
local changing = require "changing"

local function names_of(text)
   local names = {}
   for _, node in ipairs(changing.node(text).job.nodes) do names[#names + 1] = node.derived_name end
   return names
end

it("its state is named after the kind of its reader", function()
   assert.same({ "rows of to_files" }, names_of "rows():filter(f):to_files('a')")
   assert.same({ "rows of to_files", "rows of to_files#2" },
      names_of "rows():to_files('b') rows():to_files('a')")
end)

it("latest() of changing rows is this stage, and a producer", function()
   local node = changing.node("totals():map_to_pair(f):latest()")
   assert.same({ "shown", true }, { node.stage, node.is_producer })
   assert.falsy(node.changes.is_released)
end)
