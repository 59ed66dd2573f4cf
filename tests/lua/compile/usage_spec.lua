-- Goal: what is known of one value holds for all that it meets, and for their members.
-- Method: usages that are joined by hand.
require "half"
local usage = require "tidemill.compile.usage"

it("joined usages have the members of both", function()
   local set = usage.new_set()
   local a, b = set:new(), set:new()
   set:member(a, "set")
   set:escape(set:read(b, "read"))
   set:join(a, b)
   assert.same({ "read", true, "set", false }, { unpack(usage.shape(b), 5) })
end)

it("the members of what escapes do so too, also later ones", function()
   local set = usage.new_set()
   local a = set:new()
   local early = set:member(a, "early")
   set:join(a, set:foreign())
   assert.is_nil(usage.shape(early))
   assert.is_nil(usage.shape(set:member(a, "late")))
end)

it("a table that may contain itself escapes", function()
   local set = usage.new_set()
   local a, b = set:new(), set:new()
   set:join(a, set:read(a, "next"))
   set:join(b, a)
   set:limit_depth()
   assert.is_nil(usage.shape(b))
end)
