-- Goal: a run reads no more than it needs. Method: the options of the last launch.
local prompt_world = require "prompt_world"
local sample = require "tidemill.tools.sample"

it("a take reads all input, on all cores, only while it lacks rows", function()
   for count, wanted in ipairs { { sample.WHOLE_BATCH }, { sample.COLLECTED_BATCH, "1" } } do
      prompt_world.with({ { "1\n", count .. "\n" }, {} }, function(enter)
         enter "mill.stream{}:take(2)"
         local overrides = prompt_world.last_launch().spec.overrides
         assert.same(wanted, { overrides.batch_bytes, overrides.workers })
      end)
   end
end)
