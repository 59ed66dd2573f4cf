-- Goal: a ttl is doubted only if it is long, and its expiries change a result or send a notice.
-- Method: the notes of planned scripts. expiry.case runs the advice.
local half = require "half"

local function doubts(chain)
   local plan = half.plan('local rows = values:event_time("t"):key_by("id")\n' .. chain
      .. ":to_stdout()", nil, 2)
   return select(2, table.concat(plan.notes):gsub("counts as a deletion", ""))
end

local TOTAL = ':map_keys("shop"):running():sum("n")'

it("an aggregate or changes() after a long ttl is doubted, once for each ttl", function()
   assert.equal(1, doubts('rows:latest { ttl = "1d" }' .. TOTAL .. ":changes()"))
   assert.equal(1, doubts('rows:running { ttl = "3d" }:last():changes()'))
   assert.equal(1, doubts('rows:latest { ttl = "3d" }:tumbling("1h"):count()'))
   assert.equal(2, doubts('rows:latest { ttl = "3d" }:join(rows:latest { ttl = "9d" }):changes()'))
end)

it("a short ttl, an output, and windows that are final by then pass", function()
   assert.equal(0, doubts('rows:latest { ttl = "23h" }' .. TOTAL))
   assert.equal(0, doubts('rows:latest { ttl = "3d" }'))
   assert.equal(0, doubts('rows:latest()' .. TOTAL))
   assert.equal(0, doubts('rows:running { ttl = "3d" }:last():latest()' .. TOTAL))
   assert.equal(0,
      doubts('rows:latest { ttl = "3d" }:tumbling("1h", { correct_for = "1d" }):count()'))
end)

it("windows that still change when a row expires are doubted", function()
   assert.equal(1,
      doubts('rows:latest { ttl = "3d" }:tumbling("1d", { correct_for = "3d" }):count()'))
end)
