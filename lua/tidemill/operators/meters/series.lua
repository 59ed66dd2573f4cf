--- An aggregate of readings in its window: how long it waits and remembers, and what it warns of.
local aggregates = require "tidemill.operators.meters.aggregates"
local editions = require "tidemill.api.editions"
local options = require "tidemill.api.options"
local units = require "tidemill.api.units"

local format_duration = units.format_duration

local M = {}

local DAY = 86400000
local GAP_DEFAULT = 3600 * 1000
local FORGET_DEFAULT = 400 * DAY -- some meters are read once a year
local PANES_MAX = 100000 -- that one interval can cross
local PANES_OF_UNITS = { day = 23 * 3600 * 1000, week = 6 * DAY, month = 27 * DAY }

--- The times are those of struct meter_rule (meter_key.h).
---@class tidemill.Series: tidemill.Meter
---@field name string
---@field id number?
---@field gap_ms number 0: a reading holds until the next one
---@field forget_ms number
---@field skips boolean? not every record is a reading for its condition (states.lua)

---@param meter tidemill.Meter
---@param name string of an option
---@param most number ms
local function check_at_most(meter, name, most)
   if (meter[name] or 0) > most then
      options.fail("%s: %s must be at most %s with these windows, not %s", meter.kind, name,
         format_duration(most), format_duration(meter[name]))
   end
end

---@param meter tidemill.Meter
---@param most number ms that one interval may last
---@return number ms
local function gap_of(meter, most)
   if meter.max_gap == options.FOREVER then
      if aggregates.is_step(meter) then return 0 end
      options.fail('%s: max_gap cannot be "forever", since a window needs the next reading of %s',
         meter.kind, meter.reads == "counter" and "a counter; to keep the increase during gaps, "
         .. "set forget_after" or 'a line; for a value that holds, write between = "step"')
   end
   check_at_most(meter, "max_gap", most)
   if not meter.max_gap and meter.reads == "condition" and editions.follows("held_states") then
      return 0
   end
   return meter.max_gap or math.min(GAP_DEFAULT, most)
end

---@param meter tidemill.Meter
---@param gap_ms number
---@param most number as for gap_of
---@return number ms
local function memory_of(meter, gap_ms, most)
   local ms = meter.forget_after
   if gap_ms == 0 then
      check_at_most(meter, "forget_after", most)
      return ms or math.min(FORGET_DEFAULT, most)
   elseif meter.reads ~= "counter" then
      if not ms then return gap_ms end
      options.fail("%s: forget_after has no effect, since a reading is forgotten after max_gap "
         .. '(%s); remove it, or write max_gap = "forever"', meter.kind, format_duration(gap_ms))
   elseif ms and ms < gap_ms then
      options.fail("%s: forget_after must be at least max_gap (%s), not %s", meter.kind,
         format_duration(gap_ms), format_duration(ms))
   end
   check_at_most(meter, "forget_after", units.WINDOW_MAX)
   return ms or editions.follows("counter_gaps") and math.max(FORGET_DEFAULT, gap_ms) or gap_ms
end

---@param meter tidemill.Meter
---@param name string of its field in the row
---@param window table
---@return tidemill.Series
function M.of(meter, name, window)
   local most = math.min(PANES_MAX * (PANES_OF_UNITS[window.unit] or window.pane), units.WINDOW_MAX)
   local gap_ms = gap_of(meter, most)
   return setmetatable({
      name = name, gap_ms = gap_ms, forget_ms = memory_of(meter, gap_ms, most),
      skips = meter.reads == "condition" and meter.fn and not meter.field
         and editions.follows("skipped_states"),
   }, { __index = meter }) --[[@as tidemill.Series]]
end

--- Whether the increase during a gap goes to the window of the later reading.
---@param series tidemill.Series
---@return boolean
function M.spans_gaps(series)
   return series.reads == "counter" and series.forget_ms > series.gap_ms
end

local ON_GAP = "has had no reading for longer than max_gap (%s), so %s leaves out the time until "
   .. "its next one; if such pauses are usual, raise max_gap%s. `tidemill stats` counts the gaps"
local ON_RESET = "has a counter that fell, so %s assumes that it was reset to 0%s. `tidemill "
   .. 'stats` counts the resets. If it may be a glitch, write resets = "confirmed"'
local ON_HIGH_RESET = "has a counter that fell, but not near 0. %s assumes that it was reset, and "
   .. "counts all of its new value; if the meter was replaced, give the new one its own key"
local ON_LONG_DIP = "has a counter that fell by a tenth or less, and stays lower. %s counts "
   .. "nothing until it passes its old value; if the meter was replaced, give the new one its "
   .. "own key"
local ON_TAKEN_BACK = "had a glitch that %s has counted, since no reading followed in time. The "
   .. "next reading takes it back, so a window may be negative; raise max_gap to span two readings"
local ON_UNDECIDED = "has a counter that fell, but not near 0, and no reading has followed. %s "
   .. "counts nothing for it until the next reading shows whether it was a reset"
local ON_JUMP = "has a counter that jumped, and %s has counted that. The later readings suggest "
   .. "that a reading was wrong, such as a first 0; filter such readings out before the window, "
   .. 'and repair the job. If such jumps are real, write resets = "immediate"'
local ON_LONE_JUMP = "has a counter that rose to over ten times its value, and no reading has "
   .. "followed in time. %s has counted that, and takes it back if the next reading shows a glitch"
local ON_GUESS = "has a counter that was 0 several times, and then over a tenth above its old "
   .. "value. %s takes the zeros for a glitch if the readings around them are within max_gap (%s), "
   .. 'and else for a reset. Filter false zeros out; if all are true, write resets = "immediate"'
local ON_FORGOTTEN = "has had no reading for %s, so %s forgets it%s; set forget_after to choose "
   .. "another limit, without this warning"

--- What follows the key in each warning, by the name of its setting (readings.c).
---@param series tidemill.Series
---@return table<string, string>
function M.warnings(series)
   local kind, texts = series.kind, {}
   if series.forget_ms == series.gap_ms then
      texts.on_gap = ON_GAP:format(format_duration(series.gap_ms), kind, aggregates.is_step(series)
         and ', or write max_gap = "forever" for a value that is sent only on change' or "")
   elseif not series.forget_after then
      texts.on_forgotten = ON_FORGOTTEN:format(format_duration(series.forget_ms), kind,
         series.gap_ms == 0 and ", and gives it no more rows" or "")
   end
   if series.doubts_leaps then
      texts.on_high_reset, texts.on_long_dip = ON_HIGH_RESET:format(kind), ON_LONG_DIP:format(kind)
      texts.on_taken_back = ON_TAKEN_BACK:format(kind)
      texts.on_undecided, texts.on_jump = ON_UNDECIDED:format(kind), ON_JUMP:format(kind)
      texts.on_lone_jump = ON_LONE_JUMP:format(kind)
      texts.on_guess = ON_GUESS:format(kind, format_duration(series.gap_ms))
   elseif not series.has_chosen_resets then
      texts.on_reset = ON_RESET:format(kind,
         series.rolls_over_at and "" or "; if it rolls over, give rolls_over_at")
   end
   return texts
end

return M
