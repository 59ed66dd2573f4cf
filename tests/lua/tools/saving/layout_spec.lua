-- Goal: chains have one step on each line, and `_` leaves no trace.
require "half"
local layout = require "tidemill.tools.saving.layout"

it("each step has a line, but not a source, a name or a call in a function", function()
   assert.equal('job:stdin()\n   :map(x -> x:match "a"):named("m") -- so\n   :print()',
      layout.one_step_a_line('job:stdin():map(x -> x:match "a"):named("m") -- so\n:print()', "job"))
   for _, text in ipairs { "a = b:map(f)", "a = b:upper():lower()", "f = s -> s:map(g):keys()" } do
      assert.equal(text, layout.one_step_a_line(text, "job"))
   end
end)

it("steps that went on from the last result are one chain", function()
   assert.same({ "x = s:map(f):keys():map(g)", "x:print()" }, layout.without_last_results {
      "_1 = s:map(f)", "_2 = _1:keys()", "x = _2:map(g)", "x:print()" })
end)

it("a last result that is used twice, or in a function, is a variable", function()
   assert.same({ "result_1 = s:map(f)", "result_1:union(result_1)" },
      layout.without_last_results { "_1 = s:map(f)", "_1:union(_1)" })
   assert.same({ "result_2 = 1 + 2", "s:map(x -> x * result_2)" },
      layout.without_last_results { "_2 = 1 + 2", "s:map(x -> x * _2)" })
end)
