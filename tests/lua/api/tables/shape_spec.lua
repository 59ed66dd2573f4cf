-- Goal: the options of a mill.table give its shape, or a message. Method: each rule, on both sides.
local half = require "half"
local shapes = require "tidemill.api.tables.shape"

it("a range or a network needs no key, and a query has its first column", function()
   assert.same({}, shapes.check({ from = "a" }).key)
   assert.same({}, shapes.check({ network = "a" }, true).key)
   assert.same({ "" }, shapes.check({}, true).key)
   assert.same({ "k", "a", "b" },
      shapes.columns(shapes.check { key = "k", from = "a", below = "b" }))
end)

it("what is wrong is named", function()
   local of_key = "key must be the name of a field, or a list of 1 to 8 different names"
   for given, message in pairs {
      [{ key = {} }] = of_key, [{ key = 5 }] = of_key, [{ key = { "a", "a" } }] = of_key,
      [{ key = { "a", 2 } }] = of_key, [{ key = { "a", x = "b" } }] = of_key,
      [{ key = { "a", "b", "c", "d", "e", "f", "g", "h", "i" } }] = of_key,
      [{ from = "" }] = 'from must be the name of a field, not ""',
      [{ up_to = "a", below = "b" }] = "takes up_to or below, not both",
      [{ from = "a", network = "b" }] = "takes a network or a range, not both",
   } do
      assert.matches("mill.table: " .. message, half.failure(shapes.check, given), 1, true)
   end
   assert.equal(8, #shapes.check({ key = { "a", "b", "c", "d", "e", "f", "g", "h" } }).key)
   assert.matches("SIDE_KEY_COLUMNS_MAX 8\n", half.read "engine/pipeline/format/side_shape.h")
end)

it("a lineage knows a plain table by its key, and tells the others apart", function()
   assert.equal("id", shapes.text(shapes.check { key = "id" }))
   assert.equal("id", shapes.text(shapes.check { key = { "id" }, many = false }))
   local seen = { id = true }
   for _, given in ipairs {
      { many = true }, { from = "a" }, { from = "b" }, { up_to = "a" }, { below = "a" },
      { network = "a" }, { key = { "id", "a" } },
   } do
      given.key = given.key or "id"
      local text = shapes.text(shapes.check(given))
      assert.is_nil(seen[text])
      seen[text] = true
   end
end)
