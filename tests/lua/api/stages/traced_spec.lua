-- Goal: the lineage of a window has what its aggregate keeps, and not what is only done to its
-- result. Method: the lineages of a job before and after an edit.
local aggregates = require "tidemill.api.aggregates"
local lineages = require "lineages"
local traced = require "tidemill.api.stages.traced"

local edited, texts = lineages.edited, lineages.texts

local PAIRS = "timed:map_to_pair(function(e) return e.user, e.cents end)"
local WINDOWS = PAIRS .. ':tumbling("1m")'

it("each aggregate of summarize has an item with what it reads", function()
   local text = 'timed:key_by("user"):tumbling("1m")'
      .. ':summarize { n = mill.count(), total = mill.sum "cents" }'
   assert.same({ "n: each record", "total: e.cents" }, texts(text, "aggregate"))
   assert.equal("aggregate", edited(text, "mill.sum", "mill.max"))
   assert.equal("aggregate", edited(text, '"cents"', '"price"'))
   assert.equal("", edited(text, '"cents"', "(function(e) return e.cents end)"))
end)

it("a histogram's bounds are part of its kind", function()
   assert.equal("sum", aggregates.kind_of { kind = "sum" })
   assert.equal("histogram {0.1, 5}",
      aggregates.kind_of { kind = "histogram", asked = { numbers = { 0.1, 5 } } })
end)

it("a count does not depend on the values", function()
   assert.equal("", edited(WINDOWS .. ":count()", "e.cents", "e.price"))
   assert.equal("value", edited(WINDOWS .. ":sum()", "e.cents", "e.price"))
end)

it("times count only for windows that end", function()
   local from, to = "timed", 'events:event_time("sent")'
   assert.equal("time", edited(WINDOWS .. ":sum()", from, to))
   assert.equal("", edited(PAIRS .. ":running():sum()", from, to))
end)

it("a function that reduces is a fold", function()
   local text = WINDOWS .. ":reduce(function(a, b) return a + b end)"
   assert.equal("fold", edited(text, "a + b", "a * b"))
   assert.equal("value", edited(text, "e.cents", "e.price"))
end)

it("an accumulator keeps all but its result", function()
   local text = WINDOWS .. ":aggregate { init = function() return 0 end, "
      .. "add = function(n, v) return v > 5 and n + 1 or n end, "
      .. "merge = function(a, b) return a + b end, result = function(n) return n * 2 end }"
   assert.equal("fold", edited(text, "return 0", "return 1"))
   assert.equal("fold", edited(text, "v > 5", "v > 6"))
   assert.equal("fold", edited(text, "a + b", "a - b"))
   assert.equal("", edited(text, "n * 2", "n * 3"))
end)

it("top keeps values, by a rank, up to a count", function()
   local text = WINDOWS .. ":top(3, function(v) return -v end)"
   assert.equal("count", edited(text, "top(3", "top(4"))
   assert.equal("fold", edited(text, "-v", "v"))
end)

it("a later state depends on the size of the windows", function()
   local text = WINDOWS .. ":sum():map_to_pair(function(k, n) return k, n end):running():max()"
   assert.matches("value", edited(text, '"1m"', '"2m"'))
end)

it("only a window over final results follows its input", function()
   local function results(event) return { stage = "windows", event = { event } } end
   local one, other = results {}, results {}
   one.job = {}
   assert.is_true(traced.follows_input { window = { is_new = true }, input = one })
   assert.is_true(traced.follows_input { window = {}, built_in = "top_keys", input = one })
   assert.is_nil(traced.follows_input { window = {}, built_in = "top", input = one })
   local function after_union(...)
      return traced.follows_input { window = { is_new = true }, input = { inputs = { ... } } }
   end
   assert.is_true(after_union(one, one))
   assert.is_nil(after_union(one, other))
end)
