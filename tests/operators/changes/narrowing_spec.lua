-- Goal: a join drops fields only where nobody can tell. Method: plans. Rows: e2e_narrowing.py.
local changing = require "changing"

local READ = ":map_values(v -> v.left.a + v.right.b)"

it("a side that a refresh cannot repeat stays whole", function()
   for _, side in ipairs {
      "totals()", "rows():union(keyed)", "rows():filter(|| -> mill.now() > 0)",
      "counts():map_to_pair(f)",
   } do
      assert.equal("left all, right {b}", changing.kept_fields(side .. ":join(rows())" .. READ))
   end
end)

it("nothing is dropped if each version counts, or pairs do not last", function()
   for _, text in ipairs {
      "keyed:join(rows())" .. READ, "counts():join(rows())" .. READ,
      "keyed:running { ttl = '1h' }:last():join(rows())" .. READ,
      "rows():join(rows())" .. READ .. ":updates()",
      "rows():join(rows())" .. READ .. ":map_values(n -> n + mill.now())",
      "local p = rows():join(rows()) p:to_files('all') p" .. READ,
   } do
      assert.equal("whole", changing.kept_fields(text), text)
   end
end)

it("a join keeps what a later join keeps", function()
   assert.equal("left {a}, right {k}", changing.kept_fields(
      "rows():join(rows()):map_keys(|_, v| -> v.right.k):map_values('left'):join(rows())" .. READ))
end)
