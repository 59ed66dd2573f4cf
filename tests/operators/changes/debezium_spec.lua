-- Goal: debezium checks its arguments, and its source is told to skip tombstones.
-- Method: plans of small scripts. debezium.case has its rows.
local half = require "half"
local script = require "tidemill.compile.script"
local tombstones = require "tidemill.compile.tombstones"

local function plan(steps)
   return half.with_own_strings(script.plan, {
      path = "job.lua", modules = {}, args = {}, overrides = {},
      text = 'local job = require("tidemill").job("test") '
         .. 'job:file_stream("in", { format = "json" })' .. steps .. ":to_stdout() return job",
   })
end

local function skips(steps)
   local made = plan(steps)
   return tombstones.are_skipped(made.job, made.sources[1].node)
end

it("its source skips tombstones, also with operators between them", function()
   assert.is_true(skips ':event_time("ts_ms"):debezium { key = "id" }')
   assert.is_false(skips ':event_time("ts_ms"):key_by("id"):latest()')
end)

it("the key is a name or a list of names", function()
   for _, key in ipairs { '""', "{}", "1", '{ "id", 2 }' } do
      assert.matches("key must name the primary key",
         half.failure(plan, (":debezium { key = %s }"):format(key)))
   end
end)

it("changing rows are no change events", function()
   assert.matches("Put updates() before it",
      half.failure(plan, ':key_by("id"):latest():debezium { key = "id" }'), 1, true)
end)
