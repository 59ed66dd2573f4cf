-- Goal: a stage keeps the groups of windows for as long as their rows change. Method: nodes.
local changing = require "changing"
local rows = require "tidemill.operators.changes.rows"

local function expiry(text)
   local node = {}
   rows.expire_windows(node, changing.node(text).changes.for_ms)
   return node.expires and node.correct_for
end

it("a session is kept for one more gap, since a late record can extend it", function()
   assert.equal(3600e3, expiry "counts()")
   assert.equal(3660e3, expiry "sessions()")
end)

it("rows that change for ever are kept for ever", function()
   assert.is_nil(expiry "rows():tumbling('1m'):count()")
end)
