-- Goal: a story says each thing once, and keeps long values short.
local half = require "half"
require "fake_engine"
local telling = require "tidemill.tools.replay.telling"

local function told(events)
   local _, out = half.capture(function()
      local teller = telling.new("a")
      for _, event in ipairs(events) do
         event.batch, event.time, event.operator, event.key = 1, 0, "sums", event.key or "a"
         teller.tell(event)
      end
      teller.finish()
      return 0
   end)
   return (out:gsub("^[^\n]*batch 1, [^\n]*\n", ""):gsub("\27%[%d+m", ""))
end

it("a call stands for its record, and for the state after the batch", function()
   assert.equal("  sums\n    record   5\n    state    none -> 5\n1 record, 0 rows\n", told {
      { kind = "record", value = 5, is_called = true },
      { kind = "call", cause = "record", value = 5, after = 5 },
      { kind = "state", after = 5 },
   })
end)

it("a key is named if it is not the text that was typed", function()
   assert.equal("  sums, key 7\n    state    1 -> none\n0 records, 0 rows\n",
      told { { kind = "state", key = 7, before = 1 } })
end)

it("a long value is cut between two characters", function()
   assert.truthy(told { { kind = "record", value = ("ë"):rep(2000) } }:find("ë... (3.9", 1, true))
end)

it("a repair is named once", function()
   assert.equal("  repaired: since 2\n  retry: 5 letters\n0 records, 0 rows\n",
      told { { kind = "repair", text = "repaired: since 2" },
         { kind = "retry", text = "5 letters" } })
end)

it("the script's own numbers are not shown as times", function()
   local after = { timeout = 30, timers = { { at = 5 } }, name = "x" }
   assert.truthy(told { { kind = "state", after = after } }:find('"at":5', 1, true))
end)
