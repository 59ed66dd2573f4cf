-- Goal: an output knows which of its rows may be final, and notices edits after its last state.
-- Method: what scripts describe.
local changing = require "changing"
local ledgers = require "tidemill.compile.ledgers"

local function described(text, key, more)
   local output = (':to_sqlite { file = "a.db", table = "t", key = %s%s }')
      :format(key or '"k"', more or "")
   local node = changing.plan(text .. output).outputs[1].node
   return node.describe_current and node.describe_current(ledgers.hash_of_steps)
end

local BY_WINDOW = '{ "k", "window_start" }'

it("events and closed windows are no current rows", function()
   assert.is_nil(described "keyed")
   assert.is_nil(described("closed()", BY_WINDOW))
end)

it("rows are final if windows close, keys expire or events join them", function()
   assert.is_nil(described("rows()").finals)
   assert.is_nil(described('keyed:latest { ttl = "1h" }').finals)
   assert.is_nil(described("updated():running():max()").finals)
   assert.equal("any", described('keyed:running { ttl = "1h" }:sum()').finals)
   assert.equal("any", described("rows():union(keyed)").finals)
   assert.equal("any", described("updated():map_to_pair(f)").finals)
   assert.equal("windows", described("updated()", BY_WINDOW).finals)
end)

it("windows only add rows, unless a step may take one back", function()
   assert.is_true(described("updated()", BY_WINDOW).only_adds)
   assert.is_false(described("updated():top_keys(1)", BY_WINDOW).only_adds)
   assert.is_false(described("updated():filter(f)", BY_WINDOW).only_adds)
end)

it("a union of windows is open only as long as all of them are", function()
   assert.equal(3600000, described("counts()", BY_WINDOW).open_ms)
   assert.equal(0, described("counts():union(updated())", BY_WINDOW).open_ms)
end)

it("the form follows the functions that no ledger sees", function()
   local function form(n)
      return described(("totals():map_values(function(v) return v * %d end)"):format(n)).form
   end
   assert.equal(form(2), form(2))
   assert.not_equal(form(2), form(3))
end)

it("the first edition owns a target only if it says so", function()
   assert.is_nil(described("rows()").owns)
   assert.equal("yes", described("rows()", nil, ", owns = true").owns)
end)
