--- Finds the windows whose days count for the dates of each event_time (api/dates.lua).
---
--- A window gets `has_marked_dates` if it must move dates into each key's zone, and `moves_dates`
--- if it may have them elsewhere than the first edition.
local dates = require "tidemill.api.dates"
local editions = require "tidemill.api.editions"
local lineage = require "tidemill.compile.lineage"
local terms = require "tidemill.compile.terms"
local times = require "tidemill.api.times"

local M = {}

local DAY_MS = 24 * 3600 * 1000
local SEASONS = { 20103, 20284 } -- 15 January and 15 July 2025, as days

---@param window table
---@return boolean
local function has_zone(window)
   return (window.place or "UTC") ~= "UTC" or (window.starts_at or 0) % DAY_MS > 0
end

--- Windows without a zone have the days of UTC, unless they are shorter.
---@param window table?
---@return boolean
local function has_days(window)
   if not window or window.is_regrouped or window.is_endless or window.is_by_batch then
      return false
   end
   return window.unit ~= nil or window.kind ~= "session" and (window.pane or 1) % DAY_MS == 0
end

--- Whether the start of a day may be in another window than midnight in UTC.
---@param window table
---@return boolean
local function differs_from_utc(window)
   if type(window.place) == "function" then return true end
   for _, day in ipairs(SEASONS) do
      local first = dates.bounds_of(day, window)
      if first > day * DAY_MS or window.unit == "part" and first < day * DAY_MS then return true end
   end
   return false
end

--- The field of the type "time" from which an event_time has its time, if the script shows that.
---@param plan table
---@param event table
---@return table? typed
local function find_typed(plan, event)
   local source = event
   while source.input do source = source.input end
   local traced
   for name, kind in pairs(source.source and source.options.types or {}) do
      traced = traced or lineage.new(plan)
      local field = terms.field(traced:trace(source).rows[1].value, name)
      if kind == "time" and traced:trace(event).rows[1].time[1] == field then
         return { name = name, form = times.form(source.kind, source.options) }
      end
   end
   return nil
end

---@param plan table
---@param event table
---@param windows table[] nodes
local function describe(plan, event, windows)
   local has_any, differs = false, false
   for _, node in ipairs(windows) do
      has_any = has_any or has_zone(node.window)
      differs = differs or differs_from_utc(node.window)
   end
   if not has_any then return end
   local are_placed = differs and editions.follows("dates_in_zones", event)
      or editions.silences("dates_in_zones", plan.job)
   event.dates = { windows = windows, are_placed = are_placed, typed = find_typed(plan, event) }
   for _, node in ipairs(are_placed and windows or {}) do
      node.moves_dates = differs_from_utc(node.window) or nil
      if type(node.window.place) == "function" then
         event.dates.are_marked, node.has_marked_dates = true, not node.input.windowed
      end
   end
end

--- Another job has given the dates their times, so they can only be watched.
---@param event table
---@param windows table[] nodes
local function describe_told(_, event, windows)
   for _, node in ipairs(windows) do
      if has_zone(node.window) then event.dates = { windows = windows, are_placed = false } end
   end
end

---@param plan table
function M.plan(plan)
   local events, windows_of = {}, {}
   for _, stage in ipairs(plan.stages) do
      for _, event in ipairs(has_days(stage.node.window) and stage.node.event or {}) do
         if not windows_of[event] then events[#events + 1], windows_of[event] = event, {} end
         table.insert(windows_of[event], stage.node)
      end
   end
   for _, event in ipairs(events) do
      local describe_one = event.is_told and describe_told or describe
      describe_one(plan, event, windows_of[event])
   end
end

return M
