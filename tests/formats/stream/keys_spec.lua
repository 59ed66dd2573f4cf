local abi = require "tidemill.abi"
require "tidemill.formats.stream.keys"

local function spelling(text) return abi.C.mill_stream_spelling(text, #text) end

it("keys that a database holds equal have two spellings of one kind", function()
   for _, pair in ipairs {
      { "2024-05-01T10:00:00Z", "2024-05-01T10:00:00+00:00" },
      { "2024-05-01T10:00:00Z", "2024-05-01T12:00:00+02:00" },
      { "2024-05-01T10:00:00", "2024-05-01 10:00:00" },
      { "2024-05-01 10:00:00.5+00", "2024-05-01 10:00:00.5" },
      { "2001:DB8::1", "2001:db8::1" },
      { "::1/128", "::1" },
   } do
      local a, b = spelling(pair[1]), spelling(pair[2])
      assert.is_true(a ~= b and a > 0 and math.floor(a / 16) == math.floor(b / 16))
   end
end)

it("other keys have none", function()
   for _, text in ipairs { "", "ann", "1.5", "10.0.0.0/8", "2024-05-01x", ("a"):rep(40) } do
      assert.is_true(spelling(text) == 0)
   end
end)
