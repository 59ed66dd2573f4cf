-- Goal: expected lines are found in a job's messages, and each warning needs a line of its own.
require "half"
local messages = require "tidemill.tools.cases.messages"

it("the parts of a line are plain text, in order, and in one message", function()
   assert.is_nil(messages.check_some({ "a ... %d", "x" }, { "x", "a, then %d" }))
   assert.is_not_nil(messages.check_some({ "b ... a" }, { "a b" }))
   assert.is_not_nil(messages.check_some({ "a ... b" }, { "a", "b" }))
   assert.equal("no message contains\n  a\nThe job said:\n  nothing",
      messages.check_some({ "a" }, {}))
end)

it("missing and surplus warnings are listed", function()
   assert.is_nil(messages.check_all({}, {}))
   assert.equal("warnings differ (- expected, + actual):\n  - b\n  + a 2",
      messages.check_all({ "a", "b" }, { "a 1", "a 2" }))
   assert.is_not_nil(messages.check_all({ "a", "a" }, { "a" }))
end)

it("a short line leaves a warning to the line that needs it", function()
   assert.is_nil(messages.check_all({ "late", "late twice" }, { "late twice", "late once" }))
end)
