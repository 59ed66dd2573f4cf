-- Goal: t:format finds what does not come back. Method: small formats.
require "half"
local format = require "tidemill.connectors.kit.format"

local function check(frame, decode)
   local note
   return format(nil, { name = "f", frame = frame, encode = tostring, decode = decode }, { 123 }) {
      call = xpcall, note = function(text) note = text end } or note
end

local function read(s) return (assert(tonumber(s))) end

it("a record must come back, and fit its frame", function()
   assert.equal("format f: all records come back", check({ size = 3 }, read))
   assert.equal('t:format: 123 comes back as "123"', check({ size = 3 }, tostring))
   assert.matches("^t:format: .*3", check({ size = 4 }, read))
end)

it("cut frames that pass are counted", function()
   assert.matches("2 of 3 truncated frames", check("message", read))
end)
