local doubts = require "tidemill.api.doubts"
local half = require "half"
local keys = require "tidemill.formats.stream.keys"

local node = half.last_node "lines:key_by(tostring):running():count()"

local function count_warnings(...)
   local count, say, watch = 0, doubts.say, keys.make(nil, node).watch
   doubts.say = function() count = count + 1 end
   for _, key in ipairs { ... } do watch(key) end
   doubts.say = say
   return count
end

it("of two keys that a database holds equal, one is warned of by itself", function()
   for _, pair in ipairs {
      { "2024-05-01T10:00:00", "2024-05-01T10:00:00+00:00" },
      { "2024-05-01", "2024-04-30T22:00:00+00:00" },
      { "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "{a0ee-bc99-9c0b-4ef8-bb6d-6bb9-bd38-0a11}" },
      { "::1/128", "::1" },
   } do
      assert.is_true(count_warnings(pair[1]) + count_warnings(pair[2]) > 0, pair[1])
   end
end)

it("plain keys are not, and each kind of the others once", function()
   assert.equal(0, count_warnings("", "ann", "1.5", -7, true, "10.0.0.0/8", "3/32", "2024-05-01",
      ("a"):rep(40), "AA:BB:CC:DD:EE:FF"))
   assert.equal(2, count_warnings("a ", "b ", 0.5, -1.5))
end)
