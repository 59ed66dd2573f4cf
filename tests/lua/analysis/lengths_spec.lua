-- Goal: the elements of a returned list are counted. tests/operators/changes/key_parts_spec.lua has
-- the forms of keys.
local half = require "half"
local bytecode = require "tidemill.analysis.bytecode"
local lengths = require "tidemill.analysis.lengths"

local function count(body)
   local f = half.as_script("return function(e) " .. body .. " end")
   return { lengths.of(bytecode.instructions(f)) }
end

it("the shortest list counts, and only straight code is exact", function()
   assert.same({ 2, true }, count "return { e.a, e.b }")
   assert.same({ 1, false }, count "if e.b then return { e.a, e.b } end return { e.a }")
   assert.is_nil(count("return e.a")[1])
end)
