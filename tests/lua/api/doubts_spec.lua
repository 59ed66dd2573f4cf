-- Goal: a warning reaches C's function, which takes only texts. Method: calls.
local doubts = require "tidemill.api.doubts"

it("C takes a topic and a text", function()
   doubts.say("spec", "a text with %s")
   assert.error_matches(function() doubts.say("spec", true) end, "cannot convert")
end)
