-- Goal: a stage keeps the groups of windows for as long as their rows change. Method: nodes.
local changing = require "changing"
local rows = require "tidemill.operators.changes.rows"

local function expiry(for_ms, text)
   local node = {}
   rows.expire_windows(node, for_ms, changing.node(text))
   return node.expires and node.correct_for
end

it("a session is kept for one more gap, since a late record can extend it", function()
   assert.equal(5000, expiry(5000, "counts()"))
   assert.equal(65000, expiry(5000, "sessions()"))
end)

it("rows that change for ever are kept for ever", function()
   assert.is_nil(expiry(math.huge, "counts()"))
end)
