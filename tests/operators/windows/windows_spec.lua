-- Goal: parts that functions merge are merged and kept by a loop of their own. Method: the text of
-- loops.
local half = require "half"

local function has(text, ...)
   for _, wanted in ipairs { ... } do
      assert.truthy(text:find(wanted, 1, true), wanted .. "\nis not in\n" .. text)
   end
end

local KEYED = "local keyed = values:event_time(print):map_to_pair(print) "

it("parts are merged and kept by a loop of their own", function()
   local reduce = KEYED .. "keyed:tumbling('1s'):reduce(print):print()"
   local text = half.loop(reduce, 2)
   has(text, "for p = g.first + 1, g.first + g.count - 1 do", "v = f5(v, b)", "keep_part(g, v)")
   assert.falsy(text:find("out1", 1, true))
   has(half.loop(reduce, 3), "local ws, we = g.start_ms, g.end_ms", "v = f5(v, b)", "out1")
end)

it("what C merges needs one loop", function()
   has(half.loop(KEYED .. "keyed:tumbling('1s'):sum():print()", 2), "v = c.num", "out1")
end)
