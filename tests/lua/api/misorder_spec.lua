-- Goal: Lua states that each meet one form warn together, and sites do not mix.
-- Method: two copies of the module. tests/operators/aggregates/misorder.case has the forms.
local decimals = require "tidemill.values.decimals"
local doubts = require "tidemill.api.doubts"
local half = require "half"

--- The topics that are warned of, if two Lua states each check one value.
local function topics(check, a, a_site, b, b_site)
   local say, said = doubts.say, {}
   doubts.say = function(topic) said[#said + 1] = topic end
   half.load_again("tidemill.api.misorder")[check](a, a_site)
   half.load_again("tidemill.api.misorder")[check](b, b_site)
   doubts.say = say
   return said
end

it("times of two forms are doubted at one site only", function()
   local a, b = "2024-05-01T12:00:00Z", "2024-05-01T12:00:00.5Z"
   assert.same({ "compared times" }, topics("check_text", a, 1, b, 1))
   assert.same({}, topics("check_text", a, 2, b, 3))
end)

it("so are a large integer and a large decimal", function()
   local a, b = -9007199254740993LL, decimals.make("-9007199254740992.5")
   assert.same({ "compared large numbers" }, topics("check_key", a, 1, b, 1))
   assert.same({}, topics("check_key", a, 2, b, 3))
end)
