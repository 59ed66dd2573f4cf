-- Goal: an output gets a stage that keeps its rows only if it needs one. Method: the stages of
-- scripts.
local changing = require "changing"
local half = require "half"

local TABLE = ':to_sqlite { file = "a.db", table = "t", key = %s }'

local function before_output(text) return half.plan("values" .. text).outputs[1].node.input end

it("rows that come under their own key and window need none", function()
   assert.is_nil(changing.stages("counts():map_values(f):to_files('out')"):find "shown")
end)

it("an output that appends goes on getting each version of a running total", function()
   assert.is_nil(changing.stages("totals():filter(f):to_files('out')"):find "shown")
end)

it("a topic gets tombstones after a filter, or the script is told how", function()
   local topic = ":to_kafka { brokers = 'b:1', topic = 't'%s }"
   local plain, keyed = topic:format "", topic:format ", key = 'k'"
   local retained = ":to_mqtt { url = 'mqtt://b', topic = f, retain = true }"
   for text, wanted in pairs {
      [":filter(f)" .. plain] = "deletes",
      [":latest():filter(f)" .. keyed] = "deletes",
      [":filter(f)" .. keyed] = "warns",
      [":flat_map(f):map(f)" .. keyed] = "warns",
      [":values():filter(f)" .. keyed] = "warns",
      [":latest():values():filter(f)" .. keyed] = "deletes",
      [":union(totals():filter(f))" .. keyed] = "warns",
      [":filter(f)" .. retained] = "warns",
      [":updates():filter(f)" .. keyed] = "",
      [":values()" .. keyed] = "",
   } do
      local deletes = changing.stages("totals()" .. text):find "shown" and "deletes" or ""
      local warns = changing.notes("totals()" .. text):find "keeps its old message"
      assert.equal(wanted, deletes .. (warns and "warns" or ""), text)
   end
end)

it("a table needs one after a filter", function()
   local text = "totals():filter(f):to_sqlite { file = 'db', table = 't', key = 'k' }"
   assert.truthy(changing.stages(text):find "shown")
end)

it("records without a key cannot be withdrawn from a file, and the script is told", function()
   assert.truthy(changing.notes("rows():values():to_files('out')"):find "one more row")
end)

it("a table needs no stage if its key is surely that of the producer", function()
   for text, has_stage in pairs {
      [':key_by("a"):running():last()' .. TABLE:format '"a"'] = false,
      [':key_by { "a", "b" }:running():last()' .. TABLE:format '{ "a", "b" }'] = false,
      [':key_by(function(v) return { v.a, v.b } end):running():last()'
         .. TABLE:format '{ "a", "b" }'] = false,
      [':map_to_pair(function(v) return { v.a, v.b:lower(), v.c }, 1 end):running():sum()'
         .. TABLE:format '{ "a", "b", "c" }'] = false,
      [':key_by(function(v) return v.one or { v.a, v.b } end):running():last()'
         .. TABLE:format '{ "a", "b" }'] = true,
      [':key_by("a"):running():last()' .. TABLE:format '{ "a", "b" }'] = true,
      [':key_by("a"):running():last():filter(print)' .. TABLE:format '"a"'] = true,
   } do
      assert.equal(has_stage, before_output(text).stage == "shown", text)
   end
end)

it("an output that appends gets nulls after running only with latest", function()
   local totals = ':key_by("a"):running():last():filter(print)'
   assert.equal("filter", before_output(totals .. ":to_stdout()").kind)
   assert.equal("current_rows", before_output(totals .. ":latest():to_stdout()").kind)
end)

it("sessions with one start claim one row of a table that knows only the start", function()
   local target = before_output(':event_time("t"):key_by("a"):latest()'
      .. ':session("1m", { correct_for = "1h" }):count()'
      .. TABLE:format '{ "a", "window_start" }').target_rows
   assert.same({ "k", 5 }, target.key_of("k", 1, { start_ms = 5, end_ms = 9 }))
   assert.is_false(target.by_window)
end)

it("another key of a table is another state", function()
   local function name(key)
      return before_output(':key_by("a"):latest()' .. TABLE:format(key)).target_rows.name
   end
   assert.are_not.equal(name '"a"', name '{ "a", "b" }')
end)
