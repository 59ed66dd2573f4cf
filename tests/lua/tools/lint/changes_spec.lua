-- Goal: what the planner says of changing rows is a finding, at the line of the operator.
-- Method: small jobs.
require "fake_engine"
local findings = require "findings"

local PAIRS = 'local p = values:event_time("t"):key_by("k") '
local SUMS = PAIRS .. 'local sums = p:running():sum("n")\n'

it("T114 is an operator of a batch after running", function()
   assert.equal("T114:2", findings(SUMS .. "sums:top(3, print):print()"))
   assert.equal("T114:2", findings(SUMS .. "sums:join(sums):print()"))
end)

it("T114 is a join of timed events without within", function()
   assert.equal("T114:2", findings(PAIRS .. "\np:join(p):print()"))
end)

it("T114 is a join of windows that do not close together", function()
   local join = PAIRS .. '\np:tumbling("1h"):count():named("a"):join(%s:count():named("b")):print()'
   assert.equal("T114:2", findings(join:format 'values:event_time("u"):key_by("k"):tumbling("1h")'))
   assert.equal("T114:2", findings(join:format 'p:tumbling("1d")'))
   assert.equal("", findings(join:format 'p:tumbling("1h")'))
end)

it("T114 is an alert that waits for updated windows", function()
   assert.equal("T114:2", findings(PAIRS .. 'p:tumbling("1m", { emit = "update" }):count()'
      .. ':named("a"):in_time_order():named("b")\n'
      .. ':alert { when = function(n) return n > 1 end }:named("c"):print()'))
end)

it("what the findings name is none", function()
   assert.equal("", findings(SUMS .. "sums:updates():top(3, print):print()"))
   assert.equal("", findings(SUMS .. "sums:latest():join(sums:latest()):print()"))
   assert.equal("", findings(PAIRS .. 'p:join(p, { within = "1m" }):print()'))
   assert.equal("", findings 'values:debezium { key = "id" }:changes():print()')
end)

it("other notes of the start are no findings", function()
   assert.equal("", findings "values:cache():print()")
end)
