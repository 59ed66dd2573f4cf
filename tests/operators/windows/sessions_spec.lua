-- Goal: a slot knows the first and the last time of its records. Method: the text of loops.
local half = require "half"

local function has(text, ...)
   for _, wanted in ipairs { ... } do
      assert.truthy(text:find(wanted, 1, true), wanted .. "\nis not in\n" .. text)
   end
end

local KEYED = "local keyed = values:event_time(print):map_to_pair(print) "

it("a record widens the span of its slot", function()
   has(half.loop(KEYED .. "keyed:session('10ms'):count():print()"),
      "if time2 < t1.needed_ms then", "local is_new, sp = s.kind == 0, t1.spans[q]",
      "if time2 > sp.last_ms then sp.last_ms = time2 end")
end)

it("accumulators are merged, and give a result", function()
   has(half.loop(KEYED .. "keyed:session('1s'):distinct():print()", 3),
      "b = acc5_merge(v, b) if b ~= nil then v = b end",
      "v = acc5_result(v, k, window5(k, ws, we, nil))")
end)
