-- Goal: only changing rows are stored for their stamps. Method: the stages of scripts. clock.case
-- has the results.
local changing = require "changing"

it("changing rows go through two stages, and stay changing rows", function()
   assert.equal("latest changes latest", changing.stages 'rows():stamp("at")')
   assert.equal(3600000, changing.node('counts():stamp("at")').changes.for_ms)
end)

it("events go through none", function()
   assert.equal("", changing.stages 'keyed:stamp("at")')
end)

it("the field needs a name", function()
   changing.is_refused("rows():stamp()", "needs the name of the field")
end)
