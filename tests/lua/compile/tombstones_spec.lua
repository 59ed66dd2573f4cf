-- Goal: a source skips tombstones only if an operator that ignores them reads it, and no other
-- reader needs them. Method: graphs of bare nodes.
require "half"
local tombstones = require "tidemill.compile.tombstones"

--- @param ... table[] chains of nodes after the source; each gets an output
local function are_skipped(source, ...)
   local nodes = { source }
   for _, chain in ipairs { ... } do
      local input = source
      for _, node in ipairs(chain) do
         node.input, input, nodes[#nodes + 1] = input, node, node
      end
      nodes[#nodes + 1] = { output = not chain.is_unused, input = input, is_step = chain.is_peek }
   end
   return tombstones.are_skipped({ nodes = nodes }, source)
end

local function ignoring() return { ignores_nulls = true } end

it("they are skipped before an operator that ignores them", function()
   assert.is_true(are_skipped({}, { {}, { stage = "any" }, ignoring() }))
   assert.is_true(are_skipped({}, { ignoring() }, { {} }))
   assert.is_true(are_skipped({ keyed = true }, { ignoring() }, { ignoring() }))
end)

it("they stay without such an operator", function()
   assert.is_false(are_skipped({}, { {} }))
   assert.is_false(are_skipped({}, { {} }, { ignoring(), is_unused = true }))
end)

it("pairs without a value stay for other readers, but not for a peek", function()
   assert.is_false(are_skipped({ keyed = true }, { ignoring() }, { {} }))
   assert.is_false(are_skipped({ keyed = true }, { { changes = {} }, ignoring() }))
   assert.is_true(are_skipped({ keyed = true }, { ignoring() }, { is_peek = true }))
end)
