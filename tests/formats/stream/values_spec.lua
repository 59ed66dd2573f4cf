local half = require "half"
local mill = require "tidemill"
local values = require "tidemill.formats.stream.values"

local function written(v)
   local b = half.buffer()
   values.add(b.pointer, v)
   return b.text()
end

it("plain values are plain JSON", function()
   assert.same({ "7", '"a"', "[1,true]" }, { written(7), written("a"), written { 1, true } })
end)

it("what JSON cannot say comes back as it was", function()
   for _, v in ipairs { "\255", 1 / 0, { [5] = 1 }, { ["$bytes"] = "x" }, { mill.null } } do
      local text = written(v)
      assert.same(v, values.read(text, #text))
   end
end)
