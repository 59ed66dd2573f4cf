-- Goal: a stream has a method for each output, which ends it. Method: scripts that go on behind an
-- output.
local half = require "half"

it("an output has nothing behind it", function()
   local behind = {
      ["values:print():map(print)"] = "map: print",
      ['values:to_files("out"):to_stdout()'] = "to_stdout: to_files",
      ["values:print():union(values)"] = "union: print",
      ["values:union(lines:print())"] = "union: print",
   }
   for text, wanted in pairs(behind) do
      assert.equal(("job.lua:1: %s at job.lua:1 is an output; nothing can follow it")
         :format(wanted), half.plan_refusal(text))
   end
end)
