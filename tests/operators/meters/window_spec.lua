-- Goal: the stage of readings holds the watermark back by the longest max_gap, and its series have
-- ids that outlast a new neighbour. Method: the nodes of scripts.
local half = require "half"

local function before(text)
   return half.last_node("values:event_time('t'):key_by('k'):" .. text).input
end

it("the longest max_gap holds the watermark back, but not for running results", function()
   local row = ":summarize { a = mill.rate { max_gap = '2h' }, b = mill.time_avg() }"
   assert.equal(7200000, before("tumbling('1m')" .. row).holds)
   assert.is_nil(before("running()" .. row).holds)
end)

it("the default is shorter for tiny windows", function()
   assert.equal(100000, before("tumbling('1ms'):increase()").holds)
end)

it("a neighbour of the same field has another id, and changes none", function()
   local one = before("running():summarize { b = mill.increase('v') }").series
   local two = before("running():summarize { a = mill.rate('v'), b = mill.increase('v') }").series
   assert.equal(one[1].id, two[2].id)
   assert.not_equal(two[1].id, two[2].id)
end)
