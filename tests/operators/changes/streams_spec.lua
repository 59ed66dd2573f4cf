-- Goal: the room sees each new node, be it an operator or an output. Method: nodes.
local changing = require "changing"

it("an operator inherits the kind of its stream", function()
   assert.truthy(changing.node("rows():map(f)").changes.from:find "^latest at job.lua:1$")
end)

it("an output gets a stage before it", function()
   assert.equal("latest shown", changing.stages("rows():filter(f):to_files('out')"))
end)
