-- Goal: a window shows the date on which it began, whatever is known of its key's zone. Method:
-- windows made from their bounds; the zones of streams.
local half = require "half"
local window_zones = require "tidemill.api.window_zones"

local HOUR_MS = 3600 * 1000
local MONDAY_MS = 1719792000000 -- 2024-07-01, UTC

it("the bounds tell the date if the key has another zone, or none", function()
   for _, unit in ipairs { "day", "week", "month" } do
      local make = window_zones.maker { unit = unit, starts_at = 0, has_key = true,
         place = function(k) return k or error("no zone") end }
      for hours = -10, 13 do
         for _, zone in ipairs { "America/New_York", "Pacific/Auckland", "Nowhere", false } do
            assert.equal("07-01", make(zone, MONDAY_MS - hours * HOUR_MS, 0):format("%m-%d"),
               ("%s at %d in %s"):format(unit, hours, zone))
         end
      end
   end
end)

it("streams have a zone if all their windows have it", function()
   local function zone_of(a, b)
      return window_zones.of(half.last_node(('local keyed = values:event_time("t"):key_by("k") '
         .. 'keyed:tumbling("1d", { zone = %s }):count()'
         .. ':union(keyed:tumbling("1w", { zone = %s }):sum())'):format(a, b)))
   end
   assert.equal("Asia/Tokyo", zone_of('"Asia/Tokyo"', '"Asia/Tokyo"').place)
   assert.equal("the windows have different zones", zone_of('"Asia/Tokyo"', "nil").problem)
   assert.equal("the windows have different zones", zone_of("print", "tostring").problem)
end)
