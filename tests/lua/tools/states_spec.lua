-- Goal: `state` finds a key as it was typed, and shows its value.
-- Method: an engine that answers for the job.
local half = require "half"
local engine = require "fake_engine"
local states = require "tidemill.tools.states"

describe("state", function()
   it("shows keys with their values", function()
      engine.answers = { ask = { { { key = '"ann"', value = { count = 2 } } } } }
      local _, out = half.capture(states.state, { data = "d", operator = "total", limit = 10 })
      assert.equal('"ann"  {"count":2}\n', out)
      assert.same({ operator = "total", limit = 10 }, engine.asked.fields)
   end)

   it("looks for text first, then for what it is as JSON", function()
      engine.answers = { ask = { {} } }
      assert.same({ 1, "there is no state of 5" }, { states.state { data = "d", key = "5" } })
      assert.equal(5, engine.asked.fields.key)
      states.state { data = "d", key = "ann" }
      assert.equal("ann", engine.asked.fields.key)
   end)

   it("goes on after a text that looks like a number, unless the number is a key", function()
      local ask = engine.ask
      finally(function() engine.ask = ask end)
      for expected, keys in pairs { ["42"] = { ["42"] = true },
         [42] = { ["42"] = true, [42] = true }, [43] = {} } do
         local after
         engine.ask = function(_, _, request)
            after = request.after or after
            return { keys[request.key] and { key = "1" } }
         end
         states.state { data = "d", operator = "total", after = tostring(expected) }
         assert.equal(expected, after)
      end
   end)
end)
