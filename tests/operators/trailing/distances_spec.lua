-- Goal: a distance must lead from a window to another. Method: distances for kinds of windows.
-- tests/model/test_previous.py checks the later windows of calendars.
require "half"
local distances = require "tidemill.operators.trailing.distances"

local HOUR = 3600000
local HOURS, MONTHS = { slide = HOUR }, { unit = "month", slide = 1 }
local LOCAL_HOURS, WEEKS = { unit = "part", slide = HOUR }, { unit = "week", slide = 1 }

it("all ways to write a distance have one text, so they share a state", function()
   for _, ago in ipairs { "1w", "7d", "168h" } do
      assert.equal("7d", distances.check(ago, HOURS).text)
   end
   assert.equal("7d", distances.check(nil, WEEKS).text)
   assert.same(distances.check("month", MONTHS), distances.check(nil, MONTHS))
end)

it("each mistake is named", function()
   for _, case in ipairs {
      { "90m", HOURS, 'write a multiple, such as "2h"' },
      { "1d", WEEKS, 'write a multiple, such as "7d"' },
      { "30d", MONTHS, '"1month"' },
      { "0months", MONTHS, '"1month"' },
      { "1month", HOURS, 'such as "4w"' },
      { "36h", LOCAL_HOURS, "write whole days, or less than a day" },
      { 1, HOURS, "must be a duration" },
      { "9999w", HOURS, "at most 36500d" },
   } do
      local ok, message = pcall(distances.check, case[1], case[2])
      assert.truthy(not ok and message:find(case[3], 1, true), message)
   end
end)
