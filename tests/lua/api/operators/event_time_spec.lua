-- Goal: a record's time is read of what scripts have, or refused in words; a wrong one moves
-- nothing. Method: nodes of scripts; loops that run over one record.
local half = require "half"
local tracing = require "tidemill.tools.tracing"
local world = require "segment_world"

it("it has its options, and a field or a function", function()
   local node = half.last_node('values:event_time("t", { max_delay = "5s" })')
   assert.same({ "t" }, { node.field, node.fn })
   assert.same({ max_delay = 5000, idle = 30000, max_ahead = 86400000, max_outage = 3600000 },
      node.options)
   node = half.last_node("values:event_time(print)")
   assert.is_function(node.fn)
   assert.is_nil(node.field)
   assert.equal(0, node.options.max_delay)
end)

--- Run a loop over one record. @return the largest time seen after it, or the error
local function seen(call, limit)
   local w = world.link("local s = values:event_time(" .. call .. ")" .. world.TWO_READERS)
   world.set_numbers(w, { 1 })
   w.events[1].seen_ms, w.events[1].limit_ms = 70, limit or math.huge
   local ok, err = pcall(world.run, w, 1, 1)
   assert.equal(ok, w.events[1].seen_ms ~= 70)
   return ok and w.events[1].seen_ms or err
end

local function time_of(expression, limit)
   return seen("function() return " .. expression .. " end", limit)
end

it("a time is a number, a text or a 64-bit integer", function()
   assert.equal(1500, time_of "1500.7")
   assert.equal(1500, time_of '"1970-01-01T00:00:01.5Z"')
   assert.equal(971211336000, time_of '"10/Oct/2000:13:55:36 -0700"')
   assert.equal(500, time_of "500LL")
   assert.equal(500, time_of "500ULL")
   assert.equal(1715594400000, time_of "1715594400")
   assert.equal(1715594400123, time_of "1715594400123456789LL")
end)

it("anything else is refused, and moves nothing", function()
   for expression, wrong in pairs {
      ['"soon"'] = 'the time "soon" is not in a known format',
      ['"03/04/2024"'] = 'the time "03/04/2024" is a date with the day or the month first; '
         .. 'choose with time_format = "%d/%m/%Y" or "%m/%d/%Y"',
      ["true"] = "the time is a boolean, not a number or a string",
      ["nil"] = "the record has no time", ["0 / 0"] = "the time is not a number",
      ["-5"] = "the time -5 is before 1970",
      ["1e300"] = "the time 1e+300 is beyond the year 9998",
   } do
      assert.equal(wrong, time_of(expression))
   end
   assert.equal("the time 90 is further ahead of the clock than max_ahead allows, by 20 ms",
      time_of("90", 70))
   assert.equal('a number has no field "t"', seen '"t"')
end)

it("the loop of an event time is compiled whole", function()
   local w = world.link("local s = values:event_time(function(v) return v end)"
      .. ":map(function(v) return v + 1 end) s:filter(print):print() s:filter(print):print()")
   local numbers = {}
   for i = 1, 2000 do numbers[i] = i end
   world.set_numbers(w, numbers)
   w.events[1].limit_ms = math.huge
   half.compile_afresh(function()
      tracing.start(w.plan)
      for _ = 1, 20 do
         w.tees[1].count = 0
         world.run(w, 1, 2000)
      end
   end)
   assert.equal(2000, w.events[1].seen_ms)
   local report = tracing.report()
   assert.falsy(report:find("segment 1: not"), report)
end)
