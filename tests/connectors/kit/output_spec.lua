-- Goal: a slow server does not look like a loss. Method: rows that come late.
require "half"
local output = require "tidemill.connectors.kit.output"

it("stored is asked again while rows are missing", function()
   local rows = {}
   local trial = { now_ms = 0, wait = function() return rawset(rows, #rows + 1, "a") end }
   local test = { trial_count = 1, compare = function(came) return { #came < 2 or nil } end }
   assert.same({ "a", "a" }, output(trial, test, { stored = function() return rows end }).rows())
end)
