local repeats = require "tidemill.formats.logs.repeats"

--- The messages that the option makes of one.
local function messages_of(message)
   local found = {}
   local stream = { node = {}, flat_map = function(_, f) return { node = { fn = f } } end }
   repeats.follow(stream, { repeats = true }).node.fn({ message = message },
      function(e) found[#found + 1] = e.message end)
   return found
end

it("makes a record for each repeat", function()
   assert.same({ "a]", "a]" }, messages_of("message repeated 2 times: [ a]]"))
   assert.same({ "a" }, messages_of("message repeated 1 times: [a]"))
end)

it("leaves other messages as they are", function()
   for _, text in ipairs { "message repeated 0 times: [ a]", "x message repeated 2 times: [ a]" } do
      assert.same({ text }, messages_of(text))
   end
end)

it("adds no operator without the option", function()
   local stream = {}
   assert.equal(stream, repeats.follow(stream, {}))
end)
