-- Goal: wrong arguments are named, but never shown. Method: examples.
local arguments = require "tidemill.connectors.lua.arguments"
local half = require "half"

it("names an unknown argument, and one of a wrong type", function()
   assert.matches("known are: a", half.failure(arguments.check, "f", { a = "table" }, { b = 1 }))
   assert.matches("f: a must be a table, not a string$",
      half.failure(arguments.check, "f", { a = "table" }, { a = "sesame" }))
end)

it("takes a duration or milliseconds, and no timeout is endless", function()
   assert.same({ 2000, 0, 1 },
      { arguments.duration("f", "2s"), arguments.duration("f", -5), arguments.timeout("f", 0) })
   assert.matches("needs a duration", half.failure(arguments.duration, "f", "soon"))
end)
