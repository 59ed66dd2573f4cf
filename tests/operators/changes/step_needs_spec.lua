-- Goal: each kind of step needs what it reads and passes on. Method: plans with steps after a join.
local changing = require "changing"

it("operators and aggregates", function()
   for steps, left in pairs {
      [":filter('a'):map_keys { 'b', 'c' }:map_values('d')"] = "{a {}, b, c, d}",
      [":values():key_by('a'):running():count()"] = "{a}",
      [":key_by('a'):running():count()"] = "all",
      [":map(|_, v| -> v.a):map_to_pair(function(a) return a.k, a.n end)"] = "{a {k, n}}",
      [":map_values(v -> mill.pick(v, 'a', 'b'))"] = "{a, b}",
      [":map_values(v -> mill.pick(v, v.a))"] = "all",
      [":running():summarize { a = mill.sum('a'), b = mill.last('b') }"] = "{a, b}",
      [":running():top(1, 'a')"] = "all", [":top_keys(1, 'a')"] = "all",
      [":running():list()"] = "all", [":running():reduce(f)"] = "all", [":changes()"] = "all",
   } do
      assert.equal(("left %s, right {}"):format(left),
         changing.kept_fields("rows():join(rows()):map_values('left')" .. steps), steps)
   end
end)

it("joins that keep their rows", function()
   assert.equal("left {a}, right {b}", changing.kept_fields(
      "rows():join(rows(), { on = 'k', as = 'm' }):map_values(v -> v.a + v.m.b)"))
   assert.equal("left {a}, right {}",
      changing.kept_fields("rows():where_not_in(rows(), 'k'):map_values('a')"))
end)
