-- Finds clusters in a stream of points, and shows its error in each batch.
--
--   tidemill run --once scripts/kmeans.lua
--
-- input   a folder of CSV files, header x,y (data/points/)
-- k       how many clusters (3)
-- size    the most lines in a batch (100)
-- output  a folder for JSON rows {error, centers}; else they are printed
--
-- Each point pulls its nearest center towards itself. The error is the mean squared distance to
-- that center, before it moves. In the sample data one cluster jumps after 150 points.
local mill = require "tidemill.v2"

local K = tonumber(mill.arg("k", "3"))
local WEIGHT_MAX = 30 -- older points fade, so that a center follows a cluster that moves
local output = mill.arg("output")

local job = mill.job("kmeans", { batch = "1s" })

local function nearest(centers, point)
   local best, least = nil, math.huge
   for _, center in ipairs(centers) do
      local distance = (center.x - point.x) ^ 2 + (center.y - point.y) ^ 2
      if distance < least then best, least = center, distance end
   end
   return best, least
end

-- Two centers that begin in one cluster may stay there, so they begin far apart.
local function add_center(centers, points)
   local farthest, most = nil, 0
   for _, point in ipairs(points) do
      local _, distance = nearest(centers, point)
      if distance > most then farthest, most = point, distance end
   end
   centers[#centers + 1] = farthest and { x = farthest.x, y = farthest.y, weight = 0 }
end

-- Gives the point's error.
local function learn(centers, point)
   local center, distance = nearest(centers, point)
   center.weight = math.min(center.weight + 1, WEIGHT_MAX)
   center.x = center.x + (point.x - center.x) / center.weight
   center.y = center.y + (point.y - center.y) / center.weight
   return distance
end

local function train(_, points, state)
   local centers, sum = state:get() or {}, 0
   for _ = #centers + 1, K do add_center(centers, points) end
   for _, point in ipairs(points) do sum = sum + learn(centers, point) end
   state:update(centers)
   return { error = sum / #points, centers = centers }
end

local reports = job:file_stream(mill.arg("input", mill.beside("data/points/")), { format = "csv",
      types = { x = "number", y = "number" }, max_records_per_batch = mill.arg("size", "100") })
   :map_to_pair(function(p)
      return "model", { x = assert(p.x, "no x"), y = assert(p.y, "no y") }
   end)
   :group_by_key()
   :map_with_state(train):named("model")

local function show(report)
   local places = {}
   for i, c in ipairs(report.centers) do places[i] = ("(%.1f, %.1f)"):format(c.x, c.y) end
   return ("error %.2f, centers %s"):format(report.error, table.concat(places, " "))
end

if output then reports:to_files(output, { roll = "10m" }) else reports:map(show):print() end

job:test("a center is the mean of the points that were nearest to it", function(t)
   t:input("x,y", "0,0", "0,0", "10,0", "0,10", "12,2", "3,0")
   t:advance()
   t:expect_state("model", "model", { { x = 1, y = 0, weight = 3 }, { x = 11, y = 1, weight = 2 },
      { x = 0, y = 10, weight = 1 } })
end)

return job
