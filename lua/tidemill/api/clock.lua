--- mill.passed and mill.today: questions to the job's clock whose answers change by themselves.
--- Each notes when its answer changes, so that the row is computed again then
--- (engine/pipeline/stage/changes/reruns.h).
local abi = require "tidemill.abi"
local decimals = require "tidemill.values.decimals"
local doubts = require "tidemill.api.doubts"
local marks = require "tidemill.values.marks"
local now_of = require("tidemill.api.now").clock_of
local numbers = require "tidemill.values.numbers"
local options = require "tidemill.api.options"
local strings = require "tidemill.api.strings"
local times = require "tidemill.api.times"

local C, floor, type = abi.C, math.floor, type

local M = {}

local DAY_MS_MAX = 49 * 3600 * 1000 -- a zone that crosses the date line has a date twice
local ZONES_MAX = 1000

local UNSEEN = "%s calls mill.%s in a way that could not be seen at the start, so its rows are not "
   .. "computed again when the answer changes. Write the call in the step's own function, or in a "
   .. "local function above it"

--- For a stage with timers of its own: set `due[0]` to math.huge, and call the script's functions.
--- Then it has the earliest time, in ms since 1970, at which one of their answers changes.
M.due = abi.ffi.new("double[1]", math.huge)
local due = M.due

M.now_of = now_of

---@param time any
---@return number ms
local function to_ms(time)
   if time == math.huge or time == -math.huge then return time end
   local is_time = type(time) == "number" or type(time) == "string" or numbers.is_exact(time)
   local ms = is_time and strings.time(decimals.is_one(time) and numbers.near(time) or time)
   if ms and ms == ms then return ms end
   error(("mill.passed: %s is not a time; for another format, write mill.passed(mill.time(text, "
      .. "{ time_format = ... }))"):format(options.show(time)), 3)
end

--- The first moment of another date, between a time that has the date and one that has not.
---@param date_at fun(ms: number): string
---@param inside number
---@param outside number
---@return number ms the later one of the two neighbours
local function find_midnight(date_at, inside, outside)
   local date = date_at(inside)
   while math.abs(outside - inside) > 1 do
      local middle = floor((inside + outside) / 2)
      if date_at(middle) == date then inside = middle else outside = middle end
   end
   return math.max(inside, outside)
end

---@class tidemill.Day
---@field date string
---@field start_ms number
---@field end_ms number

---@param zone any
---@param now number
---@return tidemill.Day
local function find_day(zone, now)
   if not times.zone_form(zone) then
      error(('mill.today: there is no zone %s; write one such as "Europe/Berlin"')
         :format(options.show(zone)), 3)
   end
   local function date_at(ms) return times.format(ms, "%Y-%m-%d", { zone = zone }) end
   return {
      date = date_at(now), start_ms = find_midnight(date_at, now, now - DAY_MS_MAX),
      end_ms = find_midnight(date_at, now, now + DAY_MS_MAX),
   }
end

--- Warn if the operator that runs has changing rows, which will not follow an answer.
---@param spec table of the script's run
---@param name string
local function check_followed(spec, name)
   local operator = spec.operators and spec.operators[spec.control.op]
   if not (operator and operator.ignores_clock) then return end
   operator.ignores_clock = false
   doubts.say("clock in " .. operator.label, UNSEEN:format(operator.label, name))
end

--- Add both functions to the `mill` of a script.
---@param mill table
---@param spec table of the script's run
function M.add(mill, spec)
   local control, days, day_count = spec.control, {}, 0

   ---@param name string
   ---@param ms number
   ---@return boolean
   local function ask(name, ms)
      if not (spec.is_running or spec.is_prompt or rawget(mill, "shown_job")) then
         options.fail("mill.%s: its answer changes, so call it inside an operator's function, not "
            .. "while the script is loaded", name)
      end
      if control.host ~= nil then C.mill_change_await(control, ms) end
      if ms <= now_of(control) then return true end
      if ms < due[0] then due[0] = ms end
      check_followed(spec, name)
      return false
   end

   function mill.passed(time)
      if not time or rawequal(time, "") or rawequal(time, marks.null) then return false end
      local has_passed = ask("passed", to_ms(time))
      return has_passed
   end

   function mill.today(zone)
      local now, day = now_of(control), days[zone or "UTC"]
      if not day or now < day.start_ms or now >= day.end_ms then
         if day_count == ZONES_MAX then days, day_count = {}, 0 end
         day = find_day(zone or "UTC", now)
         days[zone or "UTC"], day_count = day, day_count + 1
      end
      ask("today", day.start_ms)
      ask("today", day.end_ms)
      return day.date
   end
end

return M
