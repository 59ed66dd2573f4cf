-- Goal: the option frame is checked, and a payload gets its length or is refused.
-- Method: bytes written by hand.
require "half"
local frames = require "tidemill.api.frames"

local function wrap(frame, size)
   return frames.wrapper(frames.check("f", frame))(("x"):rep(size))
end

it("a length comes before the payload", function()
   assert.equal("\0\1\0\2x", wrap({ length = 4 }, 65538):sub(1, 5))
   assert.equal("\2\1x", wrap({ length = 2, order = "little" }, 258):sub(1, 3))
   assert.equal("\172\2x", wrap({ length = "varint" }, 300):sub(1, 3))
end)

it("what does not fit is named", function()
   for words, frame in pairs {
      ["at most 255"] = { length = 1 }, ["each frame has 4"] = { size = 4 },
      ["frame must be"] = { size = 1, length = 1 }, ["one of 1, 2, 4"] = { length = 3 },
      ["order is only"] = { size = 1, order = "big" },
   } do
      assert.error_matches(function() wrap(frame, 256) end, words, 1, true)
   end
end)
