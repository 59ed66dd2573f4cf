--- A date without a time is that day in the zone of the windows after its event_time. A record has
--- one time for all windows, so event_time gives a date the first moment that all have on that day.
---
--- Where each key has its own zone, there is no such moment. A date then gets the time MARK_MS of
--- its day in UTC, which no other record keeps, and the window moves it into the key's day. That
--- day ends after the mark in every zone, so a date is never late for its own watermark.
---
--- compile/dates.lua gives each event_time before a window with a zone its tidemill.Dates.
local abi = require "tidemill.abi"
local step_names = require "tidemill.api.step_names"
local times = require "tidemill.api.times"
local unseen = require "tidemill.api.unseen"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C
local type, floor, max = type, math.floor, math.max

ffi.cdef [[
bool mill_text_is_date(const char *text, size_t size, const struct mill_time_form *form);
bool mill_number_is_date(double number, const struct mill_time_form *form);
double mill_time_to_local(double time_s, const struct mill_time_form *form);
double mill_time_from_local(double local_s, const struct mill_time_form *form);
void mill_time_doubt_date(const char *date, size_t size, const char *what);
]]

local M = {}

local DAY_MS, DAY_S = 86400000, 86400
local STEP_MS = 900000 -- TIMESTAMP_DATE_STEP_MS
local MS_1980 = 315532800000 -- earlier numbers are rather counts than dates
local DAYS_KEPT = 4096

--- The last ms of a day in the easternmost zone.
M.MARK_MS = 10 * 3600 * 1000 - 1

---@class tidemill.Dates
---@field windows table[] the nodes whose days count
---@field are_placed boolean false in the first edition, which only warns
---@field are_marked boolean? a window has a zone for each key
---@field typed { name: string, form: ffi.cdata* }? the source's typed field that is the time

--- When a day begins for a window.
---@param day integer since 1970
---@param form ffi.cdata* of the window's zone
---@param window table
---@return number ms
local function start_of(day, form, window)
   return 1000 * C.mill_time_from_local(day * DAY_S + (window.starts_at or 0) % DAY_MS / 1000, form)
end

--- The time of a marked date in a key's zone.
---@param time number
---@param form ffi.cdata*
---@param window table
---@return number ms, number first when its day begins there
function M.in_zone(time, form, window)
   local first = start_of(floor(time / DAY_MS), form, window)
   return max(time, first), first
end

--- When a day begins and ends for a window with one zone.
---@param day integer
---@param window table
---@return number first, number last
function M.bounds_of(day, window)
   local form = assert(times.zone_form(window.place or "UTC"))
   return start_of(day, form, window), start_of(day + 1, form, window)
end

---@param node table a window
---@return boolean
local function is_by_key(node) return type(node.window.place) == "function" end

--- The time that v2 gives a date.
---@param dates tidemill.Dates
---@param day integer
---@return number ms
local function time_of(dates, day)
   if dates.are_marked then return day * DAY_MS + M.MARK_MS end
   local time = 0
   for _, node in ipairs(dates.windows) do time = max(time, (M.bounds_of(day, node.window))) end
   return time
end

--- The first window that may have a time on another day.
---@param dates tidemill.Dates
---@param day integer
---@param time number
---@return table? node
local function find_misplacing(dates, day, time)
   for _, node in ipairs(dates.windows) do
      if is_by_key(node) then
         if not node.has_marked_dates or time % DAY_MS ~= M.MARK_MS then return node end
      else
         local first, last = M.bounds_of(day, node.window)
         if time < first or time >= last then return node end
      end
   end
   return nil
end

---@param node table
---@return string
local function label(node) return ("%s at %s"):format(step_names.of(node), node.line) end

---@param node table a window
---@return string
local function show_zone(node)
   return is_by_key(node) and "a key's zone" or "the zone " .. (node.window.place or "UTC")
end

--- What follows the date in a warning.
---@param dates tidemill.Dates
---@param node table the window that misplaces it
---@return string
local function explain(dates, node)
   local advice = "give this window an event_time of its own, and no window before it"
   if not dates.are_placed then
      local has_option = #dates.windows == 1 and not is_by_key(node) and node.window.starts_at == 0
      advice = has_option and ('write zone = %q for %s, or require "tidemill.v2"'):format(
         node.window.place, dates.typed and "the source" or "event_time")
         or 'require "tidemill.v2", where it is that day'
   end
   return ("is a date without a time, and %s on another day in %s of %s; %s"):format(
      is_by_key(node) and "may fall" or "falls", show_zone(node), label(node), advice)
end

--- As form_of_date, for a value that is no string.
---@param node table
---@param ms number
---@param value any
---@param input any
---@return ffi.cdata*|false|nil
local function form_of_number(node, ms, value, input)
   local typed = node.dates.typed
   local cell = typed and views.record_cell(input, typed.name) ---@type any
   if cell and cell.num == ms then return cell.len == 1 and typed.form end
   if type(value) == "number" and C.mill_number_is_date(value, node.form) then return node.form end
   if node.options.unit then return false end
   return nil
end

--- The form by which a value was read, if it is a date.
---@param node table of event_time
---@param ms number
---@param value any the record; without node.field, what the function has returned
---@param input any the view of the source's record, or nil
---@return ffi.cdata*|false|nil form false: it has a time of day. nil: a number does not show it
local function form_of_date(node, ms, value, input)
   local form = node.form
   if node.field then
      local text, size = views.text_field(value, node.field)
      if text then return C.mill_text_is_date(text, size, form) and form end
      value = value[node.field]
   end
   if type(value) == "string" then return C.mill_text_is_date(value, #value, form) and form end
   return form_of_number(node, ms, value, input)
end

--- The watch for times that are all numbers of midnight in UTC: they may have been dates.
---@param node table of event_time
---@return tidemill.Watch
local function watch_midnights(node)
   local advice = node.is_told and "give the writer's event_time the window's zone"
      or (node.dates.are_placed and "" or 'require "tidemill.v2", and ')
         .. 'give it a text such as mill.format_time(ms, "%F"); if not, write unit = "ms" or "s"'
   local watch = unseen.watch(("%s: all times so far are numbers for midnight in UTC, which is "
      .. "another day in the zone of a window. If they are dates, %s"):format(label(node), advice))
   watch.is_in_loop = true
   return watch
end

--- Makes `place`, which the loop calls with each time that may be a date, and `watch`.
---@param _ table the linker
---@param node table of event_time
---@return table made
local function make_placer(_, node)
   local dates, watch = node.dates, watch_midnights(node)
   local known, count = {}, 0

   --- What becomes of a time that is a date: { time =, date =, doubt = }.
   local function learn(ms, form)
      local day = floor(C.mill_time_to_local(ms / 1000, form) / DAY_S)
      local time = dates.are_placed and time_of(dates, day) or ms
      local wrong = find_misplacing(dates, day, time)
      if count == DAYS_KEPT then known, count = {}, 0 end
      known[ms], count = { time = time, date = times.format(day * DAY_MS, "%F"),
         doubt = wrong and explain(dates, wrong) }, count + 1
      return known[ms]
   end

   local function see_number(ms)
      if ms % DAY_MS == 0 and ms >= MS_1980 and find_misplacing(dates, ms / DAY_MS, ms) then
         return watch:missed()
      end
      watch:found()
   end

   local function place(ms, value, input)
      local form = form_of_date(node, ms, value, input)
      if watch.is_open then
         if form == nil then see_number(ms) else watch:found() end
      end
      if not form then return ms end
      local date = known[ms] or learn(ms, form)
      if date.doubt then C.mill_time_doubt_date(date.date, #date.date, date.doubt) end
      return date.time
   end
   return { place = place, watch = watch, see_number = see_number }
end

--- Write the code that gives a date its time.
---@param w table the writer of a loop
---@param node table of event_time
---@param time string the variable with the time in whole ms
---@param value string as for form_of_date
function M.write(w, node, time, value)
   if not node.dates then return end
   local watch = w:made("midnights" .. node.id, node, make_placer, "watch")
   local place = w:made("place_date" .. node.id, node, make_placer, "place")
   w:add("if %s %% %d == 0 then %s = %s(%s, %s, %s) else", time, STEP_MS, time, place, time,
      value == "r" and w.new_view or value, node.dates.typed and w.new_view or "nil")
   w:add("if %s.is_open then %s:found() end", watch, watch)
   if node.dates.are_marked then
      w:add("if %s %% %d == %d then %s = %s - 1 end", time, DAY_MS, M.MARK_MS, time, time)
   end
   w:add("end")
end

--- Write the code that watches the times which another job has given. Its dates are numbers by now.
---@param w table
---@param node table
---@param time string code
function M.write_watch(w, node, time)
   if not node.dates then return end
   local watch = w:made("midnights" .. node.id, node, make_placer, "watch")
   local see = w:made("see_number" .. node.id, node, make_placer, "see_number")
   w:add("if %s.is_open then %s(%s) end", watch, see, time)
end

return M
