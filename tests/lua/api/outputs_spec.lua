-- Goal: a stream has a method for each output, which ends it. Method: scripts that go on behind an
-- output, or use one that this version does not have.
local half = require "half"

it("an output has nothing behind it", function()
   local behind = {
      ["values:print():map(print)"] = "map: print",
      ['values:to_files("out"):to_stdout()'] = "to_stdout: to_files",
      ["values:print():union(values)"] = "union: print",
      ["values:union(lines:print())"] = "union: print",
   }
   for text, wanted in pairs(behind) do
      assert.equal(("job.lua:1: %s at job.lua:1 is an output; nothing comes after it")
         :format(wanted), half.plan_refusal(text))
   end
end)

it("an output of a later version says so", function()
   for _, name in ipairs { "to_postgres", "to_redis", "to_sqlite" } do
      assert.equal(("job.lua:1: %s is not in this version of tidemill"):format(name),
         half.plan_refusal(("values:%s {}"):format(name)))
   end
end)
