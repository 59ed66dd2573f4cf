-- Goal: a quotient that is multiplied by its divisor is found, and no other product is.
-- Method: functions of one line. tests/cases/values/wholes.case has the warning.
require "half"
local quotients = require "tidemill.compile.quotients"

for body, wanted in pairs {
   ["return math.floor(x / 1000) * 1000"] = true,
   ["return 1000 * floor(x / 1000 + 0.5)"] = true,
   ["local q = floor(x / STEP) return STEP * (q + 1)"] = true,
   ["return math.ceil(x / c) * c"] = true,
   ["return x / c.step * c.step"] = true,
   ["return floor(x / 1e9) * 1000"] = false,
   ["return floor(x / 1000), c * 1000"] = false,
   ["return floor(x / 1000) % 60 * 1000"] = false,
   ["return math.log(x / 1000) * 1000"] = false,
   ["return floor(x / STEP) * c"] = false,
   ["return floor(x / 1000) * 1000LL"] = false,
} do
   it(body, function()
      local f = load(("local floor, STEP return function(x, c) %s end"):format(body))()
      assert.equal(wanted, quotients.multiplies_back(f, 1, 1000))
   end)
end
