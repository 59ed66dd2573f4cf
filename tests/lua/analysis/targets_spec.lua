-- Goal: a write is likely, only possible, or lost. effects_spec.lua has more ways to write.
local half = require "half"
local frames = require "tidemill.analysis.frames"

--- The last change in a function, or in a closure that it makes.
local function change_of(body)
   local found
   local f = half.as_script("local t = {} return function(e) " .. body .. " end")
   for _, frame in ipairs((frames.of(f))) do
      for _, site in ipairs(frame.sites) do found = site.change or found end
   end
   return { #found.likely, found.may_be_outer or false, found.is_lost }
end

it("a write is likely to hit a captured table if it has no other to hit", function()
   assert.same({ 1, true, false }, change_of "local a = { t } a[e].n = 1")
   assert.same({ 0, true, false }, change_of "local a = { t, {} } a[e].n = 1")
end)

it("a write without a table is lost, unless its closure has no arguments yet", function()
   assert.same({ 0, false, true }, change_of "local a = {} a.b.n = 1")
   assert.same({ 0, false, false }, change_of "return function(a) a.n = 1 end")
end)
