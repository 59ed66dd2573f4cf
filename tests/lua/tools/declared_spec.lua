-- Goal: a declaration reads as the manual says it. Method: options and methods made by hand.
local declared = require "tidemill.tools.declared"

it("a signature names the object, and brackets what may be left out", function()
   local parameters = { { "n" }, { "f?" } }
   assert.equal("stream:top(n, [f])",
      declared.signature { class = "Stream", name = "top", parameters = parameters })
   assert.equal("mill.json.encode()", declared.signature { class = "mill.json", name = "encode" })
   assert.equal("mill.null", declared.signature { class = "mill", name = "null", is_value = true })
end)

it("a range has the unit of its option", function()
   assert.equal("integer, 0 to 2", declared.allowed { type = "integer", min = 0, max = 2 })
   assert.equal("duration, at least 1s", declared.allowed { type = "duration", min = 1000 })
   assert.equal('duration, or `"forever"`', declared.allowed { type = "duration", forever = true })
   assert.equal("size, at least 8MiB", declared.allowed { type = "size", min = 8 * 2 ^ 20 })
   assert.equal('a list of `"io"`, `"os"`', declared.allowed { type = "set", "io", "os" })
end)

it("a default of false is a default", function()
   assert.equal("`false`", declared.default_of { default = false })
   assert.equal("required", declared.default_of { required = true })
   assert.equal("the cores", declared.default_of { otherwise = "the cores" })
   assert.equal("", declared.default_of {})
end)

it("plain text has no links or marks", function()
   assert.equal("see map and more", declared.plain "see [`map`](a.md#b) and\n  **more**")
end)

it("a label tells whether its operator has windows in event time", function()
   assert.is_true(declared.is_window('session_count "visits" at a.lua:3'))
   assert.is_false(declared.is_window("running_count at a.lua:3"))
   assert.is_false(declared.is_window("map at a.lua:3"))
end)
