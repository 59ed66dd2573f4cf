--- Tumbling windows of a calendar: days, parts of days, weeks or months, on the clocks of a place.
--- They are not all equally long. Checks the size, and the options zone and starts_at.
local abi = require "tidemill.abi"
local options = require "tidemill.api.options"

local M = {}

local MINUTE_MS, DAY_MS = 60 * 1000, 24 * 3600 * 1000
local WEEKDAYS = { "monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday" }
local MONTH_DAYS_MIN = 28

--- The sizes that only a calendar has, with their units.
M.SIZES = { ["1w"] = "week", month = "month", ["1month"] = "month" }

local function fail(format, ...) options.fail("tumbling: " .. format, ...) end

---@param size any the script's
---@param ms integer? its duration, if it has one
---@return string unit, integer size
local function unit_of(size, ms)
   if not ms then return M.SIZES[size], 1 end
   if ms == DAY_MS then return "day", 1 end
   if size == "7d" then return "week", 1 end
   if DAY_MS % ms ~= 0 then
      fail('windows of a time zone must have a size that divides a day, such as "6h", or be "1w" '
         .. '(from Monday on) or "month"; not %s', options.show(size))
   end
   return "part", ms
end

local STARTS = {
   part = '"06:00"', day = '"06:00"', week = '"06:00", "Sunday" or "Sunday 06:00"',
   month = '"06:00", "15th" or "15th 06:00", with a day from the 1st to the 28th',
}

---@param unit string
---@param word string in lower case
---@return integer? days after the period's first
local function days_of(unit, word)
   for i, name in ipairs(unit == "week" and WEEKDAYS or {}) do
      if word == name or word == name:sub(1, 3) then return i - 1 end
   end
   local day = unit == "month" and tonumber(word:match("^(%d%d?)[snrt][tdh]$"))
   return day and day >= 1 and day <= MONTH_DAYS_MIN and day - 1 or nil
end

---@param unit string
---@param text string the option starts_at
---@return integer ms on the clocks, after midnight of the period's first day
local function read_start(unit, text)
   local word, hour, minute = text:lower():match("^(.-) ?(%d%d?):(%d%d)$")
   local days = word == "" and 0 or days_of(unit, word or text:lower())
   hour, minute = tonumber(hour or 0), tonumber(minute or 0)
   if not days or hour > 23 or minute > 59 then
      fail("starts_at must be like %s; not %s", STARTS[unit], options.show(text))
   end
   return days * DAY_MS + (hour * 60 + minute) * MINUTE_MS
end

---@param zone any the option
---@param unit string
---@param ms integer
---@return string name as engine/pipeline/data/time/calendar.h reads it
local function check_zone(zone, unit, ms)
   if type(zone) == "function" then
      if unit == "part" and ms % MINUTE_MS ~= 0 then
         fail("with a zone for each key, the size must be whole minutes. One that divides a "
            .. "minute fits every zone: leave zone out")
      end
      return "each key's zone"
   elseif type(zone) ~= "string" then
      fail('zone must be a name such as "Europe/Copenhagen", or a function of the key; not %s',
         options.show(zone))
   elseif not abi.C.mill_zone_exists(zone) then
      local blame = abi.C.mill_zone_blame_folder(zone)
      if blame ~= nil then fail("%s", abi.ffi.string(blame)) end
      fail('zone: there is no time zone %s; write for example "Europe/Copenhagen"',
         options.show(zone))
   end
   return zone
end

--- Describe the windows. `zone` is for the engine; api/window_zones.lua explains the other fields.
---@param unit string
---@param ms integer
---@param place string|function|nil
---@param starts_at integer? ms
---@return table window
function M.describe(unit, ms, place, starts_at)
   local zone = check_zone(place == nil and "UTC" or place, unit, ms)
   if (starts_at or 0) > 0 then zone = ("%s from minute %d"):format(zone, starts_at / MINUTE_MS) end
   return { kind = "tumbling", size = ms, slide = ms, pane = ms, zone = zone, unit = unit,
      place = place, starts_at = starts_at or 0, has_start = starts_at ~= nil }
end

--- The windows that a script asks for.
---@param size any the script's
---@param duration integer? its ms, unless it is one of M.SIZES
---@param checked table the options
---@return table window
function M.window(size, duration, checked)
   local unit, ms = unit_of(size, duration)
   local starts_at = checked.starts_at and read_start(unit, checked.starts_at)
   if starts_at and unit == "part" and ms % MINUTE_MS == 0 then starts_at = starts_at % ms end
   local window = M.describe(unit, ms, checked.zone, starts_at)
   if type(checked.zone) == "function" and checked.fill ~= nil then
      fail("fill needs one zone for all keys. Give each zone a stream of its own with filter(), "
         .. "and a window with that zone")
   end
   window.emit, window.correct_for = checked.emit, checked.correct_for
   return window
end

return M
