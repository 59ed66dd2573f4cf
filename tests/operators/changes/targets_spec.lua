-- Goal: an output gets a stage that keeps its rows only if it needs one. Method: the stages of
-- scripts.
local changing = require "changing"

it("rows that come under their own key and window need none", function()
   assert.is_nil(changing.stages("counts():map_values(f):to_files('out')"):find "shown")
end)

it("an output that appends goes on getting each version of a running total", function()
   assert.is_nil(changing.stages("totals():filter(f):to_files('out')"):find "shown")
end)

it("a table needs one after a filter", function()
   local text = "totals():filter(f):to_sqlite { file = 'db', table = 't', key = 'k' }"
   assert.truthy(changing.stages(text):find "shown")
end)

it("records without a key cannot be withdrawn from a file, and the script is told", function()
   assert.truthy(changing.notes("rows():values():to_files('out')"):find "one more row")
end)
