--- A result counts for the window in which it ends. So windows of windows are right only if each
--- inner window lies within one outer window.
local editions = require "tidemill.api.editions"
local times = require "tidemill.api.times"
local timing = require "tidemill.api.timing"

local M = {}

local MINUTE_MS, DAY_MS = 60 * 1000, 24 * 3600 * 1000
local SEASONS = { 1736899200000, 1752537600000 } -- 15 January and 15 July 2025

--- The duration of which all lengths of a window are multiples.
---@param window table
---@return number ms
local function step_of(window)
   return window.unit and window.unit ~= "part" and DAY_MS
      or window.kind == "sliding" and window.pane or window.size
end

--- How far the bounds of a window are from those of UTC.
---@param window table
---@param time number ms
---@return number ms
local function shift_of(window, time)
   local start = tonumber((window.zone or ""):match(" from minute (%d+)$")) or 0
   if type(window.place) ~= "string" then return start * MINUTE_MS end
   local sign, hours, minutes = times.format(time, "%z", { zone = window.place })
      :match("^(.)(%d%d)(%d%d)")
   return (start - (sign == "-" and -1 or 1) * (hours * 60 + minutes)) * MINUTE_MS
end

---@param inner table
---@param outer table
---@return boolean
local function nests(inner, outer)
   local is_long, step = inner.unit == "week" or inner.unit == "month", step_of(inner)
   if is_long and inner.unit ~= outer.unit or step_of(outer) % step ~= 0 then return false end
   if type(inner.place) == "function" or type(outer.place) == "function" then return true end
   for _, time in ipairs(SEASONS) do
      local apart = shift_of(outer, time) - shift_of(inner, time)
      if (is_long and apart or apart % step) ~= 0 then return false end
   end
   return true
end

---@param before table the node that a window reads
---@param outer table that window
function M.check(before, outer)
   local inner = before.windowed and timing.window_of(before)
   if not inner or inner.kind ~= "tumbling" or inner.shown_size or outer.kind == "session"
      or nests(inner, outer) then
      return
   end
   editions.refuse("window_mistakes", outer.kind .. ": the windows before it cross the bounds of "
      .. "these windows, so records would count for the wrong one; give the first windows the same "
      .. "zone and starts_at, and a size that divides "
      .. (outer.kind == "sliding" and "the size and the slide" or "this one"),
      { lint_code = "T118" })
end

return M
