-- Goal: a format is refused where it cannot work, and a name after its source is the source's.
-- Method: short scripts.
local half = require "half"

local function source(fields)
   return ('job:stdin { format = mill.format { name = "m", %s } }'):format(fields)
end

it("a source needs decode, and frames that it can find", function()
   for fields, words in pairs {
      ['frame = "line", encode = tostring'] = "the format m has no function decode",
      ['frame = "message", decode = tostring'] = "this source has no messages",
   } do
      assert.matches(words, half.refusal('local mill = require "tidemill" '
         .. 'local job = mill.job("test") ' .. source(fields) .. ":print() return job"))
   end
end)

it("named gives the source its name", function()
   local plan = half.plan(source 'frame = "line", decode = tostring' .. ':named("in"):print()')
   assert.equal("in", plan.sources[1].node.name)
end)
