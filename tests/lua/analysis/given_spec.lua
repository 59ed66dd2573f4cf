require "half"
local given = require "tidemill.analysis.given"
local summary = require "tidemill.analysis.summary"

it("tells the argument of a member, and of what a method gives", function()
   local function f(e, state) return e.a.b, state:get().c, {} end
   local frames = summary.of(f):effects().frames
   local found, results = given.objects(frames), frames[1].results
   assert.same({ 1, 2 }, { found[results[1][1]], found[results[2][1]], found[results[3][1]] })
end)
