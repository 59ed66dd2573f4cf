-- Goal: only writes into a constructor's table, and calls that make no others, are harmless.
local half = require "half"
local bytecode = require "tidemill.analysis.bytecode"
local harmless = require "tidemill.analysis.harmless"

local function is_harmless(body)
   local f = half.as_script("local function put(t) t.n = 1 end local function get(t) return t.n "
      .. "end return function(e) " .. body .. " end")
   local list = bytecode.instructions(f)
   for _, ins in ipairs(list) do
      if not harmless.is(f, list, ins, {}) then return false end
   end
   return true
end

it("reading, and filling a new table, are harmless", function()
   for _, body in ipairs {
      "local t = { unpack(e) } t.n = get(e)", "for _, v in pairs(e) do math.floor(v) end",
   } do
      assert.is_true(is_harmless(body), body)
   end
end)

it("all that needs a table to be followed is not", function()
   for _, body in ipairs {
      "put({})", "local t = { {} } t[1].n = 1", "(e or {}).n = 1", "pcall(get, e)", "e.f()",
      "local t = {} e = function() t = e end t.n = 1", "for _ in e do end",
   } do
      assert.is_false(is_harmless(body), body)
   end
end)
