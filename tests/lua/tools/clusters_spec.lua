-- Goal: each cluster is shown once, with the lag that is known. Method: an engine with one answer.
local half = require "half"
local engine = require "fake_engine"
local cli = require "tidemill.tools.cli"

local function partition(role, topic, number, offset, last)
   return {
      role = role, topic = topic, partition = number, shard = number, offset = offset,
      ["end"] = last,
   }
end

local function census()
   return {
      cluster = "words", instance = "a", instances = { "b", "a" },
      shards = {
         { shard = 0, instance = "a", state = "ready" }, { shard = 1, state = "unassigned" },
      },
      partitions = {
         partition("source", "in", 0, 70, 100), partition("source", "in", 1, -1, 5),
         partition("shuffle", "r", 0, 9, 8), partition("shuffle", "r", 1, -1, 0),
         partition("changelog", "x", 0, -1, 3), partition("changelog", "y", 0, -1, 4),
      },
   }
end

local function run(answer, ...)
   engine.answers = { ask = answer, jobs = {
      { data = "d/a", status = {} }, { data = "d/b", status = {} }, { data = "d/ended" },
   } }
   return half.capture(half.with_own_strings, cli.main, { "jobs", "--cluster", ... })
end

after_each(function() engine.answers = {} end)

describe("jobs --cluster", function()
   it("shows instances, shards and partitions", function()
      assert.same({ 0, [[
cluster words

INSTANCE  SHARDS
a (here)  0
b         -

SHARD  INSTANCE  STATE       CHANGES  SHUFFLE LAG
0      a         ready       7        0
1      -         unassigned  -        0

PARTITION  SHARD  INSTANCE  OFFSET  LAG
in-0       0      a         70      30
in-1       1      -         -       -
]], "" }, { run { census() } })
      assert.equal("d/b", engine.asked.data)
   end)

   it("leaves out of JSON what is not known", function()
      local _, out = run({ census() }, "--json")
      assert.matches('{"end":100,"lag":30,"offset":70,', out, 1, true)
      assert.matches('{"end":5,"partition":1,', out, 1, true)
   end)

   it("says why it shows nothing", function()
      assert.matches("no instance of a cluster answers", select(3, run { false }))
      local code, _, err = run { false, "the brokers are down", 1 }
      assert.equal(1, code)
      assert.matches("d/a: the brokers are down", err)
   end)
end)
