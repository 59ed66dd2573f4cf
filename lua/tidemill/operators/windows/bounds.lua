--- Where windows begin and end: checks the arguments of tumbling(), sliding(), session(), running()
--- and by_window(). Each returns {stream =, window =, fill =}, which methods.lua aggregates.
local calendar = require "tidemill.operators.windows.calendar"
local editions = require "tidemill.api.editions"
local fill = require "tidemill.operators.windows.fill"
local inference = require "tidemill.operators.changes.inference"
local inputs = require "tidemill.api.inputs"
local nesting = require "tidemill.operators.windows.nesting"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local step_names = require "tidemill.api.step_names"
local timing = require "tidemill.api.timing"
local units = require "tidemill.api.units"
local values = require "tidemill.values.values"

local M = {}

local function fail(name, format, ...)
   options.fail(name .. ": " .. format, ...)
end

local SIZE_MAX = units.WINDOW_MAX

local function check_duration(name, what, value)
   return options.check_length(name, what, value, "10s",
      name == "tumbling" and '. The weeks and months of the calendar are "1w" and "month"' or nil)
end

--- The windows of a stream, before their aggregate.
---@param checked table the options
local function windows_of(self, window, checked)
   local name = window.kind
   inputs.check_pairs(name, self.node)
   if not inference.time_of(self.node) then
      inputs.refuse_untimed(name, self.node, "the records have no time: call event_time() first, "
         .. "on every stream that leads here")
   end
   if (window.correct_for or 0) > SIZE_MAX then
      fail(name, "correct_for must be at most %s", units.format_duration(SIZE_MAX))
   end
   nesting.check(self.node, window)
   inputs.keep_times(self.node)
   return { stream = self, window = window, fill = fill.check(window, checked) }
end

--- Refuse the options that only tumbling windows have, each with its reason, as many will try them.
local function refuse_tumbling_options(name, given)
   if given.emit == "update" then
      fail(name, 'emit = "update" is for tumbling windows; remove it, or use over("1h") for a '
         .. "result after each record")
   end
   if given.zone ~= nil then
      fail(name, "zone is for tumbling windows: %s", name == "session"
         and "a session begins with its first record, in any zone"
         or 'sliding windows have a fixed length and slide, but days vary in length when the '
         .. 'clocks change. A slide that divides "15m" fits the clocks of every zone without '
         .. 'the option')
   end
   if given.starts_at ~= nil then
      fail(name, "starts_at is for tumbling windows")
   end
   if given.fill ~= nil and name == "session" then
      fail(name, "fill is for tumbling and sliding windows: a session is made of its records")
   end
end

--- The options of sliding windows and sessions.
local function check_other_options(name, given)
   if type(given) == "table" then refuse_tumbling_options(name, given) end
   if type(given) == "table" and given.emit == "final" then
      given = values.copy(given)
      given.emit = nil
   end
   return options.check(name, rooms.options("Stream", name), given)
end

function M.tumbling(self, size, given)
   local checked = options.check("tumbling", rooms.options("Stream", "tumbling"), given)
   local ms = not calendar.SIZES[size] and check_duration("tumbling", "the size", size) or nil
   if checked.zone ~= nil or checked.starts_at or not ms then
      return windows_of(self, calendar.window(size, ms, checked), checked)
   end
   if size == "7d" then
      editions.refuse("window_mistakes", 'tumbling: windows of "7d" begin on Thursday, as 1970 '
         .. 'did; write "1w" for weeks from Monday', { lint_code = "T118" })
   end
   return windows_of(self, { kind = "tumbling", size = ms, slide = ms, pane = ms,
      emit = checked.emit, correct_for = checked.correct_for }, checked)
end

local PANES_MAX = 10000 -- of one window

function M.sliding(self, size, slide, given)
   local ms = check_duration("sliding", "the size", size)
   local every = check_duration("sliding", "the slide", slide)
   local checked = check_other_options("sliding", given)
   if every > ms then
      fail("sliding", "the slide %s is larger than the size %s: records between windows would be "
         .. "in none", slide, size)
   end
   local pane = units.common_divisor(ms, every)
   if ms / pane > PANES_MAX then
      fail("sliding", "a window of %s every %s is made of %d parts; at most %d are possible", size,
         slide, ms / pane, PANES_MAX)
   end
   return windows_of(self, { kind = "sliding", size = ms, slide = every, pane = pane,
      emit = "final", correct_for = checked.correct_for }, checked)
end

function M.session(self, gap, given)
   local ms = check_duration("session", "the gap", gap)
   local checked = check_other_options("session", given)
   return windows_of(self, { kind = "session", size = ms, slide = ms, pane = ms, emit = "final",
      correct_for = checked.correct_for }, checked)
end

--- Results over all input so far: one window that never ends, and gives the changed keys after each
--- batch. With a `ttl`, it forgets the keys that had no record for that long.
function M.running(self, given)
   inputs.check_pairs("running", self.node)
   local ttl = options.check("running", rooms.options("Stream", "running"), given).ttl
   if ttl then inputs.keep_times(self.node) end
   return { stream = self, window = {
      kind = "tumbling", size = SIZE_MAX, slide = SIZE_MAX, pane = SIZE_MAX, emit = "update",
      is_endless = true, ttl = ttl,
   } }
end

--- Group the results of windows again, each in its own window. The groups are tumbling windows as
--- long as a pane, whose ends are theirs.
function M.by_window(self)
   local of = self.node.windowed and timing.window_of(self.node)
   if not of or of.kind == "session" then
      inputs.refuse_lost_window("by_window", timing.find_window_loss(self.node))
      fail("by_window", "needs the results of tumbling() or sliding() with their windows, all of "
         .. "one size, and %s; use a window in its place, such as tumbling(\"1h\")",
         of and "each key has sessions of its own"
         or ("%s at %s gives other rows"):format(step_names.of(self.node), self.node.line))
   end
   return windows_of(self, {
      kind = "tumbling", size = of.pane, slide = of.pane, pane = of.pane, zone = of.zone,
      unit = of.unit, place = of.place, is_regrouped = true,
      emit = self.node.changes and "update" or "final",
      shown_size = of.shown_size or of.kind == "sliding" and of.size or nil, is_new = true,
   }, {})
end

return M
