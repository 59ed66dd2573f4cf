-- Goal: mill.passed and mill.today answer by the job's clock, and note when the answer changes.
-- Method: a clock that the spec sets. tests/operators/changes/clock.case has them in jobs.
local clock = require "tidemill.api.clock"
local half = require "half"
local strings = require "tidemill.api.strings"

local function at(time)
   local mill = {}
   clock.add(mill, { is_running = true, control = { time_ms = strings.time(time) } })
   clock.due[0] = math.huge
   return mill
end

it("the earliest time that has not passed is due", function()
   local mill = at "2024-05-01T12:00:00Z"
   assert.same({ true, false, false }, {
      mill.passed "2024-05-01T12:00:00Z", mill.passed "2024-05-02", mill.passed "2024-05-03",
   })
   assert.equal(strings.time "2024-05-02", clock.due[0])
end)

it("a time may be in any unit that mill.time knows, or far away", function()
   local mill = at "2024-05-01T12:00:00Z"
   for _, unit in ipairs { 1, 1e3, 1e6 } do
      assert.is_true(mill.passed(1714564800 * unit))
      assert.is_false(mill.passed(1714564801 * unit))
   end
   for _, never in ipairs { math.huge, 253402300799000, "9999-12-31", 2 ^ 53, 9e12, 1e18 * 9 } do
      assert.is_false(mill.passed(never), tostring(never))
   end
   assert.is_true(mill.passed(-math.huge))
   assert.is_false(mill.passed(nil))
end)

it("what is no time is an error", function()
   for _, wrong in ipairs { true, {}, 0 / 0, "soon" } do
      assert.matches("is not a time", half.failure(at(0).passed, wrong))
   end
   assert.matches("no zone", half.failure(at(0).today, "Mars/Olympus"))
end)

it("a day ends at its zone's midnight, also when the clocks change", function()
   for now, want in pairs {
      ["2024-03-30T23:00:00Z"] = { "Europe/Berlin", "2024-03-31", "2024-03-31T22:00:00Z" },
      ["2024-10-26T22:00:00Z"] = { "Europe/Berlin", "2024-10-27", "2024-10-27T23:00:00Z" },
      ["2024-09-07T12:00:00Z"] = { "America/Santiago", "2024-09-07", "2024-09-08T04:00:00Z" },
      ["2024-05-01T23:59:59.999Z"] = { "UTC", "2024-05-01", "2024-05-02T00:00:00Z" },
   } do
      assert.equal(want[2], at(now).today(want[1]))
      assert.equal(strings.time(want[3]), clock.due[0])
   end
end)
