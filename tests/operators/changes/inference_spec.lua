-- Goal: each node knows whether its rows change, and what cannot take a row back is refused.
-- Method: scripts that end with one call; the node that it made.
local changing = require "changing"

it("producers give changing rows, and operators pass them on", function()
   for _, text in ipairs {
      "rows()", "totals()", "counts()", "updated()", "rows():filter(f):map(f)",
      "closed():union(counts())", "rows():flat_map(f):key_by(f)",
   } do
      assert.truthy(changing.node(text).changes, text)
   end
   for _, text in ipairs { "keyed:filter(f)", "closed()", "rows():updates():map(f)" } do
      assert.is_nil(changing.node(text).changes, text)
   end
end)

it("rows can change for as long as those of any input", function()
   assert.equal(3600e3, changing.node("updated():union(counts())").changes.for_ms)
   assert.equal(math.huge, changing.node("totals():union(counts())").changes.for_ms)
end)

it("rows know where their nulls come from", function()
   for text, from in pairs {
      ["counts():map_values(f)"] = false, ["counts():map(f)"] = false,
      ["closed():union(counts())"] = false, ["counts():filter(f):map_values(f)"] = "filter",
      ["sessions():filter(f)"] = "session_count", ["closed():union(sessions())"] = "session_count",
   } do
      local node = changing.node(text).nulls_from
      assert.equal(from, node and node.kind or false, text)
   end
end)

it("what cannot take a row back is refused, with the way on", function()
   for _, call in ipairs {
      "reduce_by_key(f)", "count()", "group_by_key()", "top(1, f)", "map_with_state(f)",
      "update_state_by_key(f)", "transform(f)", "window('2s')", "map(f):drop_duplicates(f)",
      "map(f):count_by_value()", "join(closed(), { within = '1m' })",
   } do
      changing.is_refused("counts():" .. call, "tumbling_count at .* rows that change.*updates%(%)")
      changing.is_refused("rows():" .. call, "latest at .* rows that change.*updates%(%)")
   end
   changing.is_refused("closed():union(counts()):count()", "count: tumbling_count at")
end)

it("after running it goes on, and top says that it ranks one batch", function()
   assert.equal("", changing.notes("totals():map_with_state(f)"))
   assert.truthy(changing.notes("totals():top(3, f)"):find("write :top_keys(3)", 1, true))
   assert.equal("", changing.notes("totals():updates():top(3, f)"))
end)
