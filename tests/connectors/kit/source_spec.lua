-- Goal: a crash undoes only what was not synced. Method: calls of a session.
require "half"
local source = require "tidemill.connectors.kit.source"

it("records and their position are lost together", function()
   local said
   local role = source({ note = function(_, text) said = text end }, {}, {})
   role.calls.give("give", { lines = "a\nb\n", position = "2" })
   role.calls.sync()
   role.calls.give("give", { lines = "c\n", position = "3" })
   role.restart(true)
   assert.same({ "a", "b" }, role.rows())
   assert.matches("at position 2", said)
end)
