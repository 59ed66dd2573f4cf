-- Goal: a story that cannot become a test is refused with the way on. tests/e2e/test_replay.py has
-- the tests that are saved.
require "half"
require "fake_engine"
local saved_test = require "tidemill.tools.replay.saved_test"

it("a story with too many events or bytes is not kept", function()
   for count, value in pairs { [20001] = 1, [17] = ("x"):rep(2 ^ 20) } do
      local test = saved_test.new("a")
      for _ = 1, count do test.add { kind = "record", value = value } end
      assert.equal("the story is too long for a test; give a later --since", test.save("a.lua"))
   end
end)
