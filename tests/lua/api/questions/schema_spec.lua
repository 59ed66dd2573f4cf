-- Goal: the columns fit all records. Method: the functions of the nodes, as two workers call them.
local prompt_world = require "prompt_world"
local schema = require "tidemill.api.questions.schema"

it("a type holds every value of its column", function()
   local last = schema.of_stream(prompt_world.stream()).node
   local acc = last.input.input.acc
   local all = acc.merge(acc.create { b = 1, c = 1, d = 2LL ^ 60 + 1 },
      acc.create { a = true, b = 0.5, c = "x", d = 0.5 })
   assert.same({ { "a", "boolean" }, { "b", "number" }, { "c", "string" }, { "d", "string" } },
      last.fn(all))
end)
