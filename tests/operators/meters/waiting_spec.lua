-- Goal: a warning comes only where the default of max_gap delays short windows. Method: the notes
-- of scripts.
local half = require "half"

local function notes(text)
   return table.concat(half.plan("values:event_time('t'):key_by('k'):" .. text .. ":print()").notes)
end

local ALERT = ":filter(print):alert { when = print, forget_after = '1d' }"

it("sliding windows wait, and so does what goes by time after a window", function()
   assert.matches("sliding_rate: its rows come 1h after", notes "sliding('5m', '1m'):rate()")
   assert.matches("tumbling_rate: its rows come 1h after",
      notes "tumbling('1m', { fill = 0 }):rate()")
   assert.matches("alert: its rows come 1h after", notes("tumbling('1m'):rate()" .. ALERT))
end)

it("nothing is said of a max_gap that was chosen, or that is short for its window", function()
   assert.equal("", notes "tumbling('1m'):rate()")
   assert.equal("", notes("tumbling('1m'):rate { max_gap = '1h' }" .. ALERT))
   assert.equal("", notes("tumbling('1h'):rate()" .. ALERT))
end)

it("v2 asks for max_gap where its default would delay rows", function()
   local v2 = require "refusals"
   v2.refuses("keyed:sliding('2m', '1m'):increase('v')", "give it a max_gap")
   v2.passes("keyed:sliding('2m', '1m'):increase('v', { max_gap = '1h' })")
end)
