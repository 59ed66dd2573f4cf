-- Goal: rows wait for each other only before what depends on their batches, and windows that close
-- apart are not joined. Method: the plans of scripts.
local half = require "half"
local together = require "tidemill.operators.meters.together"

local KEYED = "local s = values:event_time('t'):key_by('k'):tumbling('1m') "

it("only sums and the like take rows in any batches", function()
   for text, wanted in pairs {
      ["by_window():sum()"] = false, ["tumbling('1h'):count_distinct()"] = false,
      ["tumbling('1h'):summarize { a = mill.max(), n = mill.count() }"] = false,
      ["tumbling('1h'):summarize { a = mill.last(), n = mill.count() }"] = true,
      ["by_window():list()"] = true, ["running():sum()"] = true, ["group_by_key()"] = true,
   } do
      local node = half.last_node("values:event_time('t'):key_by('k'):tumbling('1m'):increase()"
         .. ":map_keys(tostring):" .. text)
      assert.equal(wanted, together.is_needed(node.input.input, { stages = { { node = node } } }),
         text)
   end
end)

it("windows that close apart are refused, with a way on", function()
   for text, wanted in pairs {
      ["s:increase():join(s:count())"] = "join: only values .* close 1h after .*:latest%(%)",
      ["s:rate { max_gap = '5m' }:cogroup(s:increase())"] = "cogroup: .* close 55m after",
      ["s:count():union(s:increase():by_window():sum()):group_by_key()"] = "close 1h after",
   } do
      assert.matches(wanted, half.plan_refusal(KEYED .. text .. ":print()"))
   end
end)
