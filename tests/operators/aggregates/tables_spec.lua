-- Goal: what is folded by key says what it wants, and each record costs as little as it can.
-- Method: nodes, refusals, and the text of loops.
local half = require "half"

local function has(text, ...)
   for _, wanted in ipairs { ... } do
      assert.truthy(text:find(wanted, 1, true), wanted .. "\nis not in\n" .. text)
   end
end

local PAIRS = "values:map_to_pair(print):"

it("an aggregate of C takes the place of a function", function()
   for name in ("sum min max count avg"):gmatch("%S+") do
      for _, method in ipairs { "values:reduce", PAIRS .. "reduce_by_key" } do
         local node = half.last_node(("%s(mill.%s)"):format(method, name))
         assert.equal(name, node.combine)
         assert.is_nil(node.fn)
      end
   end
   assert.equal("lua", half.last_node("values:reduce(print)").combine)
   assert.truthy(half.plan_refusal('values:reduce("f")'):find("needs a function", 1, true))
end)

it("records and pairs are not mixed up", function()
   for text, wrong in pairs {
      [PAIRS .. "reduce(print)"] =
         "reduce: works on records; take values() first, or use reduce_by_key",
      [PAIRS .. "count_by_value()"] =
         "count_by_value: works on records; take keys() or values() first",
      ["values:reduce_by_key(print)"] =
         "reduce_by_key: works on pairs; make them with map_to_pair first, or with key_by",
   } do
      assert.equal("job.lua:1: " .. wrong, half.plan_refusal(text))
   end
end)

it("a word that is the key has its slot by its number", function()
   local words = "lines:flat_map(mill.words):"
   has(half.loop(words .. "filter(print):count_by_value():print()"),
      "if r == r then q = known1[id] if q == 0 then q = known1_slot(r, id) end")
   assert.falsy(half.loop(words .. "map(print):count_by_value():print()"):find("known1", 1, true))
end)

it("what C merged is read, and other parts are folded by the function", function()
   local merged = half.loop(PAIRS .. "reduce_by_key(mill.sum):print()", 2)
   has(merged, "local c = cells[g.first] local v if c.kind == 1 then v = c.num")
   assert.falsy(merged:find("ctl.op = 4", 1, true))
   has(half.loop(PAIRS .. "reduce_by_key(print):print()", 2),
      "for p = g.first + 1, g.first + g.count - 1 do", "v = f4(v, b)")
end)

it("each operator says that it combines a batch", function()
   for _, text in ipairs {
      "values:count()", "values:reduce(print)", "values:count_by_value()",
      PAIRS .. "reduce_by_key(print)", PAIRS .. "count_by_key()",
      PAIRS .. "combine_by_key(print, print, print)", PAIRS .. "summarize_by_key{n = mill.count()}",
   } do
      assert.is_true(half.last_node(text).combines_batch, text)
   end
end)
