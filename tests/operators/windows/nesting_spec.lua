-- Goal: v2 refuses windows of windows whose bounds cross, and no others.
local v2 = require "refusals"

local function job(sizes)
   return ("keyed:tumbling(%s):count():tumbling(%s):sum()"):format(sizes[1], sizes[2])
end

local TOKYO, INDIA = ", { zone = 'Asia/Tokyo' }", ", { zone = '+05:30' }"

it("bounds that cross are refused", function()
   for _, sizes in ipairs {
      { "'2m'", "'5m'" }, { "'1w'", "'month'" }, { "'1d'", "'1d'" .. TOKYO },
      { "'1h'", "'1d'" .. INDIA }, { "'1d'", "'1w', { starts_at = '06:00' }" },
   } do
      v2.refuses(job(sizes), "cross the bounds")
   end
end)

it("windows that nest pass", function()
   for _, sizes in ipairs {
      { "'1m'", "'5m'" }, { "'1d'", "'month'" }, { "'1w'", "'1w'" }, { "'1h'", "'1d'" .. TOKYO },
      { "'1d'" .. TOKYO, "'1w'" .. TOKYO }, { "'30m'", "'1d'" .. INDIA },
      { "'1d'", "'1w', { starts_at = 'Sunday' }" },
   } do
      v2.passes(job(sizes))
   end
   v2.passes("keyed:tumbling('1w', { starts_at = 'Sunday' }):count():by_window():sum()")
end)
