-- Goal: there is one ledger for each producer and each input of a stage that reads its changes, and
-- its hash tells whether the rows on the way may have changed. Method: plans of scripts.
local changing = require "changing"
local ledgers = require "tidemill.compile.ledgers"

local function ledgers_of(text)
   return ledgers.describe(changing.plan(text .. ":updates():print()"))
end

it("events have none", function()
   assert.same({}, ledgers_of "closed():running():sum()")
   assert.same({}, ledgers_of "rows():updates():running():sum()")
end)

it("two ways from one producer to one input share a ledger", function()
   assert.equal(1, #ledgers_of "local r = rows() r:filter(f):union(r):running():sum()")
end)

it("each input of a join has its own, and the last one says so", function()
   local list = ledgers_of "local r = rows() r:join(r)"
   assert.same({ 0, 1 }, { list[1].slot, list[2].slot })
   assert.same({ false, true }, { list[1].is_last, list[2].is_last })
   assert.equal(list[1].producer, list[2].producer)
end)

it("the hash follows the functions on the way, not their layout", function()
   local function hash_of(body)
      local text = "rows():map_values(function(v) %s end):running():sum()"
      return ledgers_of(text:format(body))[1].hash
   end
   assert.equal(hash_of "return v + 1", hash_of "\n\n return v  +  1 ")
   assert.not_equal(hash_of "return v + 1", hash_of "return v + 2")
end)

it("an output beside a ledger gets no rows that are only given again for it", function()
   local plan = changing.plan "local t = totals() t:print() t:running():sum():updates():print()"
   local skipping = 0
   for _, segment in ipairs(plan.segments) do
      if segment.skips_refresh then skipping = skipping + 1 end
   end
   assert.equal(1, skipping)
end)

it("the hash follows the percents that a producer of events gives", function()
   local function hash_of(call)
      return ledgers_of("values:key_by('k'):running():" .. call .. ":running():last()")[1].hash
   end
   assert.not_equal(hash_of "percentile(50)", hash_of "percentile(99)")
   assert.not_equal(hash_of "percentile(50)", hash_of "percentiles(nil, { 50 })")
end)

it("repeats end at ledgers if all ways lead there, and no function reaches outside", function()
   local function ends(text)
      local plan = changing.plan(text .. ":running():sum():updates():print()")
      return plan.stages[plan.ledgers[1].producer].node.repeats_end_at_ledgers
   end
   assert.is_true(ends "rows():map_keys('k'):map_values(function(v) return v.n + 1 end)")
   assert.is_false(ends "rows():map_values(function() return math.random() end)")
   assert.is_false(ends "local n = 0 rows():filter(function() n = n + 1 return n < 9 end)")
   assert.is_false(ends "local r = rows() r:updates():print() r")
end)
