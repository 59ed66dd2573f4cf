-- Goal: an entry waits for its rows, which stay only if a variable may hold them.
-- Method: an engine whose row is the packed number 7.
local prompt_world = require "prompt_world"

it("only an assignment keeps its answer in the session", function()
   prompt_world.with({ { '"Bw=="\n' } }, function(enter, world)
      assert.equal(7, enter "mill.stream{}:first()")
      enter "x = mill.stream{}:first() + 1"
      assert.equal(8, enter "x")
      assert.equal(1, #world.answers:all("ask"))
   end)
end)

it("a call that cannot wait says so", function()
   prompt_world.with(nil, function(enter)
      assert.matches("call it before",
         enter "('a'):gsub('a', function() mill.stream{}:first() end)")
      assert.matches("call it before",
         enter "coroutine.wrap(function() mill.stream{}:first() end)()")
   end)
end)
