-- Goal: loads and writes get the slots of their variables, also through an argument.
local half = require "half"
local accesses = require "tidemill.tools.lint.accesses"
local frames = require "tidemill.analysis.frames"

local function written(body, frame)
   local f = half.as_script("local t = {} local function put(into) into.n = 1 end "
      .. "return function(e) " .. body .. " end")
   for _, ins in ipairs(accesses.of(frames.of(f)[frame or 1])) do
      if ins.write then return ins.write.name .. ins.slot:match("/.*") end
   end
end

it("a slot has names, positions and computed keys", function()
   assert.equal("t/", written "t = e")
   assert.equal("t/.a/*/", written "t.a[e] = 1")
   assert.equal("t/#/", written "for i = 1, e do t[i] = 1 end")
   assert.equal("t/.a/.n/", written("put(t.a)", 2))
   assert.is_nil(written("put(e)", 2))
end)
