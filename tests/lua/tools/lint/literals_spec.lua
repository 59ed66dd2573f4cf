-- Goal: lint reports literals that lose digits. Method: a job with one, and with what it advises.
local findings = require "findings"

it("T112: a whole number that loses digits", function()
   local job = "lines:filter(function(l) return mill.number(l) == %s end):print()"
   assert.equal("T112:1", findings(job:format "1790123456789012481"))
   assert.equal("", findings(job:format "1790123456789012481LL"))
end)
