-- Goal: the library's functions are known by their values, under any name, in each script.
local half = require "half"
local library = require "tidemill.analysis.library"

it("a script's own copies of the functions are known", function()
   local _, spec = half.load 'mill = require "tidemill" function own() end return mill.job("j")'
   local env = spec.env
   assert.equal(1, library.effect_of(env.table.insert).changes)
   assert.equal("iterator", library.effect_of(env.pairs).gives)
   assert.is_true(library.effect_of(env.mill.now).reads_clock)
   assert.same({ is_random = true }, library.effect_of(env.math.random))
   assert.equal(library.UNKNOWN, library.effect_of(env.mill.regex))
   assert.is_true(library.is_of_script(env.own))
   for _, f in ipairs { env.mill.arg, env.table.move, env.print, type } do
      assert.is_false(library.is_of_script(f))
   end
end)
