--- How far with_previous looks back, and which later windows look back at a given one.
local abi = require "tidemill.abi"
local options = require "tidemill.api.options"
local times = require "tidemill.api.times"
local units = require "tidemill.api.units"
local window_zones = require "tidemill.api.window_zones"

local ffi, C = abi.ffi, abi.C
local floor = math.floor

local M = {}

local DAY_MS, WEEK_MS = units.PERIODS.day, units.PERIODS.week
local USUAL_MS = { day = DAY_MS, week = WEEK_MS, month = 30.436875 * DAY_MS }
local CHANGE_MS = 30 * 60 * 1000 -- clocks change by a multiple of this
local MONTHS_MAX = 1200
local KNOWN_MAX = 4096 -- windows whose later ones are remembered

---@class tidemill.Distance
---@field text string the same for all ways to write it
---@field count integer how many windows it is, while the clocks do not change
---@field ms number its usual length
---@field has_calendar boolean the windows are not always `ms` apart

local function fail(format, ...) options.fail("with_previous: " .. format, ...) end

---@param ago any
---@return integer? months
local function months_of(ago)
   local count = type(ago) == "string" and ago:match("^(%d*)months?$")
   return count and (tonumber(count) or 1) or nil
end

---@param ago any
---@return tidemill.Distance
local function check_months(ago)
   local count = ago == nil and 1 or months_of(ago)
   if not count or count < 1 or count > MONTHS_MAX then
      fail('months differ in length, so count them, from "1month" to "%dmonths"; not %s',
         MONTHS_MAX, options.show(ago))
   end
   return { text = count .. "month", count = count, ms = count * USUAL_MS.month,
      has_calendar = true }
end

---@param ago any
---@return number ms
local function check_duration(ago)
   if months_of(ago) then
      fail('%q is for windows of a month, since months differ in length; write weeks or days, '
         .. 'such as "4w"', ago)
   end
   local weeks = type(ago) == "string" and ago:match("^(%d+)w$")
   return options.check_length("with_previous", "the distance",
      weeks and ("%.0fd"):format(weeks * 7) or ago, "7d")
end

--- Check what a script has given. Without it, the distance is one window, or one slide.
---@param ago any
---@param window table
---@return tidemill.Distance
function M.check(ago, window)
   if window.unit == "month" then return check_months(ago) end
   local step = USUAL_MS[window.unit] or window.slide
   local ms = ago == nil and step or check_duration(ago)
   if ms % step ~= 0 then
      fail("a window starts every %s, so none starts %s before another; write a multiple, such "
         .. "as %q", units.format_duration(step), ago,
         units.format_duration(math.ceil(ms / step) * step))
   elseif window.unit == "part" and ms > DAY_MS and ms % DAY_MS ~= 0 then
      fail("days of a time zone differ in length, so %s is not always the same number of windows; "
         .. "write whole days, or less than a day", ago)
   end
   return { text = units.format_duration(ms), count = ms / step, ms = ms,
      has_calendar = window.unit ~= nil }
end

--- The windows of one zone.
---@class tidemill.ZoneWindows
---@field find fun(time: number): number?, number? the bounds of a time's window
---@field name string of the zone
---@field size number of parts of a day
---@field starts_at number

--- The number of a part of a day, by the clocks. Where they go back, two windows may have one.
---@param zone tidemill.ZoneWindows
---@param first number the window's start
---@return integer
local function number_of(zone, first)
   return floor((first + window_zones.offset_at(zone.name, first) - zone.starts_at) / zone.size)
end

--- The bounds of the windows with such a number, in order. The clocks may skip it.
---@param zone tidemill.ZoneWindows
---@param number integer
---@return number[] bounds
local function find_numbered(zone, number)
   local shown, bounds = number * zone.size + zone.starts_at, {}
   for _, near in ipairs { shown - DAY_MS, shown + DAY_MS } do
      local time = shown - window_zones.offset_at(zone.name, math.max(near, 0))
      for _, inside in ipairs { time, time + zone.size - 1 } do
         local first, last = zone.find(inside)
         if first and first ~= bounds[1] and first ~= bounds[3]
            and number_of(zone, first) == number then
            table.insert(bounds, first)
            table.insert(bounds, last)
         end
      end
   end
   return bounds
end

--- The bounds of the windows that look back at one. Of a time that the clocks show twice, only the
--- first window is looked back at, and both look back.
---@param zone tidemill.ZoneWindows
---@param distance tidemill.Distance
---@param unit string
---@param first number
---@param last number
---@return number[] bounds of at most two windows
local function find_later(zone, distance, unit, first, last)
   local own_first, own_last = zone.find(first)
   if own_first ~= first or own_last ~= last then return {} end -- the key has another zone now
   if unit ~= "part" then return { zone.find(floor(first + distance.ms + USUAL_MS[unit] / 2)) } end
   if distance.ms >= DAY_MS then
      local number = number_of(zone, first)
      if find_numbered(zone, number)[1] ~= first then return {} end
      return find_numbered(zone, number + distance.count)
   end
   if CHANGE_MS % zone.size == 0 then return { first + distance.ms, last + distance.ms } end
   local bounds = { first, last }
   for _ = 1, distance.count do bounds = bounds[2] and { zone.find(bounds[2]) } or bounds end
   return bounds
end

---@param calendar ffi.cdata*
---@param form ffi.cdata*? a key's zone; else the calendar has one
---@return fun(time: number): number?, number?
local function make_find(calendar, form)
   local period = ffi.new("struct mill_period") ---@type any
   return function(time)
      if not form then
         C.mill_calendar_find(calendar, math.max(time, 0), period)
      elseif not C.mill_calendar_find_in(calendar, form, math.max(time, 0), period) then
         return nil
      end
      return period.from_ms, period.to_ms
   end
end

--- Makes later(key, first, last), which returns a list with the bounds of the windows that look
--- back at a window of a calendar.
---@param linker table
---@param node table with its `distance`
---@return table made
function M.make(linker, node)
   local of = window_zones.of(node)
   local maker = linker.plan.operators[of.id].node
   local stage = linker.plan.stage_of[maker]
   local calendar = ffi.cast("struct calendar *", linker.host.calendars[stage])
   local zone_of = type(of.place) == "function" and of.place or nil ---@type any
   local known, count, none = {}, 0, {}

   local function learn(name, first, last)
      if count == KNOWN_MAX then known, count = {}, 0 end
      local zone = { name = name, size = maker.window.size, starts_at = of.starts_at,
         find = make_find(calendar, zone_of and times.zone_form(name)) }
      known[name], count = known[name] or {}, count + 1
      known[name][first] = find_later(zone, node.distance, of.unit, first, last)
      return known[name][first]
   end

   local function later(k, first, last)
      local name = of.place or "UTC" ---@type any
      if zone_of then name = window_zones.ask(zone_of, k) end
      if not name then return none end
      return known[name] and known[name][first] or learn(name, first, last)
   end
   return { later = later }
end

return M
