-- Goal: `_` is the last result, and costs nothing until it is used. Method: entries, one by one.
local prompt_world = require "prompt_world"

it("only the global is renamed, and only a used result is kept", function()
   prompt_world.with(nil, function(enter, world)
      enter "1"
      enter "2"
      enter "t = { _ = _, f = function(_) return _ end, '_' }"
      assert.same({ "_1 = 2", "t = { _ = _1, f = function(_) return _ end, '_' }" }, world.entries)
   end)
end)

it("nil and errors leave it, and an assignment replaces it", function()
   prompt_world.with(nil, function(enter)
      for _, text in ipairs { "7", "nil", "error('x')" } do enter(text) end
      assert.equal(7, enter "_")
      enter "_ = 3"
      assert.equal(3, enter "_")
   end)
end)
