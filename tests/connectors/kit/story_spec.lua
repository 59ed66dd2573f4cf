-- Goal: a story is short, and keeps secrets. Method: examples.
require "half"
local story = require "tidemill.connectors.kit.story"

local events = {}
for i = 1, 100 do events[i] = { name = "write", request = { bytes = "n" .. i .. "\r\n" } } end
events[50].fault = "kill"

it("only the calls around the fault are told", function()
   assert.matches("^  ...\n  write n42\n.*\n> write n50: then.*n62\n  ...$", story.tell(events))
end)

it("with secrets, no bytes are shown", function()
   assert.is_nil(story.tell(events, true):find("n%d"))
end)
