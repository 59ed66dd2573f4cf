-- Goal: lengths and places are in proportion to the numbers.
require "half"
local drawing = require "tidemill.tools.plot.drawing"

it("bars begin at zero, and a small one is visible", function()
   local lines = {}
   drawing.add_bars(lines, { { label = "a", y = 800 }, { label = "b", y = 450 },
      { label = "c", y = 1 }, { label = "d", y = 0 }, { label = "e", y = -200 } }, 20)
   assert.equal(" a  800   " .. ("█"):rep(8), lines[1])
   assert.equal(" b  450   ████▌", lines[2])
   assert.same({ " c    1   ▏", " d    0", " e -200 ██" }, { unpack(lines, 3) })
end)

local function line(points)
   local lines = {}
   drawing.add_line(lines, points,
      { left = 0, right = 700, low = 0, high = 7, margin = 1, columns = 4, rows = 2 })
   return lines
end

it("a line joins its points, unless one is out of reach", function()
   assert.same({ "7 ┤  ⡠⠊", "0 ┤⡠⠊" }, line { { x = 0, y = 0 }, { x = 700, y = 7 } })
   assert.same({ "7 ┤   ⠈", "0 ┤⡀" },
      line { { x = 0, y = 0, reach = 1 }, { x = 700, y = 7 } })
end)

it("one peak among many points is drawn", function()
   local points = {}
   for x = 0, 700 do points[x + 1] = { x = x, y = x == 201 and 7 or 0 } end
   assert.same({ "7 ┤ ⡇", "0 ┤⣀⣇⣀⣀" }, line(points))
end)
