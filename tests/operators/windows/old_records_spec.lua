-- Goal: a record's age is watched only where it says how late the record came. Method: the nodes of
-- scripts. The warning: tests/operators/windows/late_records.case.
local half = require "half"
local old_records = require "tidemill.operators.windows.old_records"

local MINUTE = 60000

local function limits_of(delay, steps)
   local text = 'job:queue_stream({}):event_time("t", { max_delay = %q })%s:late_records():print()'
   local plan, limits = half.plan(text:format(delay, steps)), {}
   for _, operator in ipairs(plan.operators) do
      local node = operator.node
      if node.late_for then
         local limit_ms = old_records.limit_of(node)
         limits[#limits + 1] = limit_ms and (limit_ms - node.job.options.batch) / MINUTE or false
      end
   end
   return limits
end

it("the limit is a minute and a batch beyond max_delay, at the step that decides", function()
   assert.same({ 6 }, limits_of("5m", ":key_by('k'):tumbling('1h'):count()"))
   assert.same({ false, 6 }, limits_of("5m",
      ":drop_duplicates('k', { within = '1h' }):key_by('k'):tumbling('1h'):count()"))
end)

it("there is none without max_delay", function()
   assert.same({ false }, limits_of("0s", ":key_by('k'):tumbling('1h'):count()"))
end)

it("it holds after a step that makes records wait", function()
   assert.same({ 6, 6 }, limits_of("5m", ":key_by('k'):in_time_order():tumbling('1h'):count()"))
end)

it("there is none after a window that asks for old records", function()
   assert.same({ false, false }, limits_of("5m",
      ":key_by('k'):tumbling('1m', { correct_for = '1h' }):count():updates():tumbling('1h'):sum()"))
end)
