-- Goal: messages name the script's line. Method: calls from a script, and from no script.
local half = require "half"
local caller = require "tidemill.api.caller"

it("the line is that of the script, also through a built-in function", function()
   assert.equal("job.lua:2", half.as_script("\nlocal _, at = pcall(...) return at", caller.line))
end)

it("it is empty if no script has called", function()
   assert.equal("", coroutine.wrap(caller.line)())
end)
