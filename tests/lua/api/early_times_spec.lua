-- Goal: a small number is said with a format that fits it; a date in words is not said.
-- Method: a writer that links at once, and a stub for the warnings.
local doubts = require "tidemill.api.doubts"
local early_times = require "tidemill.api.early_times"

---@param ms number
---@param value any what a function has returned
---@return string? warning
local function warning_of(ms, value)
   local say, said, watch = doubts.say, nil, nil
   function doubts.say(_, text) said = text end
   local w = {}
   function w.made(_, name, node, make, part)
      watch = make({ control = { time_ms = 1000 } }, node)[part]
      return name
   end
   early_times.code(w, { id = 1, kind = "event_time", line = "a.lua:2" }, "x", "r")
   watch.look(ms, value)
   doubts.say = say
   assert.is_false(watch.is_open)
   return said
end

it("six digits are a month or a day", function()
   assert.matches('time_format = "%Y%m"', warning_of(202405, 202405), 1, true)
   assert.matches('time_format = "%y%m%d"', warning_of(240513, "240513"), 1, true)
   assert.matches("the year 1973", warning_of(99e9, 99e9), 1, true)
end)

it("a date in words, and the time of a virtual clock, are not said", function()
   assert.is_nil(warning_of(5000, "1970-01-01T00:00:05Z"))
   assert.is_nil(warning_of(1000, 1000))
end)

it("a number that was read as a date is not said", function()
   assert.is_nil(warning_of(86400000, 19700102))
end)

it("a day of a spreadsheet gets its unit", function()
   assert.matches('unit = "serial"', warning_of(45400, 45400), 1, true)
end)
