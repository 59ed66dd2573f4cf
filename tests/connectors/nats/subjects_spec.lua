-- Goal: a subject is one word of the protocol, and filters match as in NATS. Method: examples.
local subjects = require "tidemill.connectors.nats.subjects"

it("wrong subjects are refused", function()
   for _, subject in ipairs { "", "a.", "a b", "a\r\n", "a\t", ">", "$SYS.a", ("a"):rep(3000) } do
      assert.has_error(function() subjects.check(subject) end)
   end
   assert.equal("a*.b>", subjects.check("a*.b>"))
end)

it("wildcards match whole parts", function()
   for name, wanted in pairs { a = false, ["a.b.c"] = true, ["b.c"] = true, ["b.c.d"] = false } do
      assert.equal(wanted, subjects.is_among({ "a.>", "*.c" }, name))
   end
end)
