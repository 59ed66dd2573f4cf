-- Goal: an operator reads only streams that it can read. Method: refusals of scripts.
local half = require "half"

local function refusal(text)
   return half.plan_refusal(text):match("^job.lua:1: (.*)$")
end

it("another stream is one of the same job", function()
   assert.equal("union: needs streams, not 5", refusal "values:union(lines, 5)")
   assert.equal("union: needs streams, not nil", refusal "values:union(nil)")
   assert.equal("union: the streams belong to different jobs",
      refusal 'values:union(mill.job("b"):queue_stream({}))')
end)

it("nothing reads an output", function()
   local wrong = "%s: print at job.lua:1 is an output; nothing can follow it"
   assert.equal(wrong:format "map", refusal "values:print():map(print)")
   assert.equal(wrong:format "union", refusal "values:print():union(values)")
   assert.equal(wrong:format "union",
      refusal "local p = values:map_to_pair(print) p:union(p:print())")
end)

it("some operators work on pairs only", function()
   assert.equal("keys: works on pairs; make them with map_to_pair first, or with key_by",
      refusal "values:keys()")
end)
