-- Goal: the times of a series follow from its options and its edition, and lint reports only what
-- would differ in v2. Method: the series of aggregates, and the findings that they leave.
local aggregates = require "tidemill.operators.meters.aggregates"
local editions = require "tidemill.api.editions"
local series = require "tidemill.operators.meters.series"

local HOUR, DAY = 3600000, 86400000

local function made(number, kind, f, given)
   local edition = editions.new(number)
   local previous = editions.use(edition)
   local one = series.of(aggregates.make(kind, f, given), "x", { pane = HOUR })
   editions.use(previous)
   local names = {}
   for i, finding in ipairs(edition.findings) do names[i] = finding.name end
   return { one.gap_ms, one.forget_ms }, table.concat(names, " ")
end

it("v2 remembers counters and holds states", function()
   assert.same({ HOUR, HOUR }, (made(1, "increase")))
   assert.same({ HOUR, 400 * DAY }, (made(2, "increase")))
   assert.same({ HOUR, HOUR }, (made(1, "time_in")))
   assert.same({ 0, 400 * DAY }, (made(2, "time_in")))
   assert.same({ HOUR, HOUR }, (made(2, "time_avg")))
end)

it("the advice of each finding ends it", function()
   assert.equal("resets counter_gaps", select(2, made(1, "rate")))
   assert.equal("", select(2, made(1, "rate", "v", { resets = "immediate", forget_after = "1h" })))
   assert.equal("held_states skipped_states", select(2, made(1, "time_in", print)))
   assert.equal("", select(2, made(1, "time_in", "on", { max_gap = "1h" })))
end)
