-- Goal: a cluster refuses what needs a whole batch or a durable disk, and its advice works.
local half = require "half"
local plan = require "tidemill.compile.plan"

local FRAME = [[
local mill = require "tidemill"
local B, n, size, slide = "127.0.0.1:1", 3, "2s", "1s"
local job = mill.job("j", { cluster = { brokers = B, options = { ["linger.ms"] = 5 } } })
local function f(a, b) return a end
local records = job:kafka { brokers = B, topics = "in" }:event_time(f)
local keyed = records:key_by(f)
local results = keyed:tumbling("1s"):count()
local sums = keyed:running():sum()
local other = %s
%s
return job
]]

local function plan_of(text)
   return plan.make((half.load(FRAME:format(text:match("%a+"), text))))
end

local function refusal(text) return half.failure(plan_of, text) end

describe("a cluster", function()
   for _, text in ipairs {
      "records:count()", "records:reduce(f)", "records:top(n, f)", "records:transform(f)",
      "records:transform_with(other, f)", "records:window(size)", "records:count_by_window(size)",
      "records:count_by_value_and_window(size)", "records:reduce_by_window(f, size)",
      "keyed:count()", "keyed:top(n, f)", "keyed:transform(f)", "keyed:window(size)",
      "keyed:cogroup(other)", "keyed:reduce_by_key_and_window(f, size)",
      "keyed:reduce_by_key_and_window(f, f, size)", "keyed:group_by_key_and_window(size)",
      "keyed:join(other)", "keyed:full_outer_join(other)", "results:join(other)",
      "results:group_by_key()", "results:top(n, f)",
   } do
      it("refuses " .. text .. ", and takes what it advises", function()
         local stream, method = text:match("(%a+):([%w_]+)")
         local said = refusal(text .. ":print()")
         assert.matches(method .. " at .-:10: in a cluster, no instance has the whole batch", said)
         local advice = said:match("; write (.*%))")
         plan_of(stream .. advice .. ":print()")
      end)
   end

   for text, advice in pairs {
      ["sums:top(n, f)"] = ":top_keys(n, f)",
      ["sums:join(other)"] = ":latest():join(other:latest())",
      ["keyed:left_outer_join(sums)"] = ":left_outer_join(other:latest())",
      ["keyed:full_outer_join(sums)"] = ":latest():full_outer_join(other:latest())",
      ["sums:count()"] =
         ':map_to_pair(function(k, v) return "all", { k, v } end):running():count()',
   } do
      it("advises current rows for " .. text, function()
         assert.equal(advice, refusal(text .. ":print()"):match("; write (.*)"))
         plan_of(text:match("%a+") .. advice:gsub("other", "sums") .. ":print()")
      end)
   end

   it("advises latest() before the key changes, since it keeps one row of each key", function()
      assert.matches("write :latest%(%) straight after running_sum at job.lua:8$",
         refusal("sums:map_keys(f):join(other):print()"))
   end)

   for text, why in pairs {
      ['records:save_as_text_files("out")'] = "write to_files",
      ['records:to_sqlite { file = "x", table = "t", when_full = "drop_oldest" }'] = "drops none",
      ['records:to_kafka { brokers = "127.0.0.1:2", topic = "t" }'] = 'brokers = "127.0.0.1:1"',
      ['records:to_kafka { brokers = B, topic = "t", exactly_once = false }'] = "remove exactly",
      ['records:to_kafka { brokers = B, topic = "t", options = { debug = "all" } }'] = '"debug"',
      ['job:text_file_stream("in"):print()'] = "only job:kafka",
      ['job:kafka { brokers = "127.0.0.1:2", topics = "t" }:print()'] = "the same brokers",
      ['job:kafka { brokers = B, topics = "t", options = { ["group.id"] = "g" } }:print()'] = "-j",
      ["keyed:reduce_by_key(f):count():print()"] = ":count(), after an event_time",
   } do
      it("refuses " .. text, function() assert.matches(why, refusal(text), 1, true) end)
   end

   it("takes what works by key, and ignores what leads to no output", function()
      assert.same({}, plan_of([[keyed:reduce_by_key(f):group_by_key():update_state_by_key(f)
         :to_kafka { brokers = B, topic = "t", options = { ["linger.ms"] = 5 } }
         records:count()]]).notes)
   end)

   it("takes databases and files, and says what differs there", function()
      local to = 'keyed:to_sqlite { file = "x", table = "t", key = "k", %s }\n'
      assert.same({}, plan_of(to:format("") .. 'records:to_files("out")').notes)
      assert.matches("does not limit", plan_of(to:format('backlog = "1GiB"')).notes[1])
      assert.matches("are not ordered", plan_of(to:format("") .. to:format('id = "b"')).notes[1])
   end)

   it("warns of results of windows that are combined by batch", function()
      local made = plan_of("results:map_to_pair(f):reduce_by_key(f):print()")
      assert.matches("are emitted in several batches", made.notes[1])
   end)
end)

it("v2 refuses a per-batch step after windows, unless it is asked for", function()
   local function check(text)
      local job = half.load((FRAME:gsub('"tidemill"', '"tidemill.v2"')):format("nil", text))
      plan.make(job)
      require("tidemill.api.editions").check(job.edition)
   end
   assert.matches("several batches", half.failure(check, "results:reduce_by_key(f):to_stdout()"))
   check("results:per_batch():reduce_by_key(f):to_stdout()")
end)
