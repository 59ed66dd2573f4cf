--- The local time of windows: for window:format(), and for outputs.
---
--- A row has only the bounds of its window. The zone comes from the operator that made them, whose
--- `window` has these fields for it:
---
---     place      the option zone: a name, a function of the key, or nil
---     unit       "part", "day", "week" or "month"
---     starts_at  ms on the clocks, after midnight of the period's first day
---     has_start  the script gave starts_at, even if that comes to 0
---     is_regrouped  it only groups results in the windows that they have
local operators = require "tidemill.api.operators"
local times = require "tidemill.api.times"

local pcall, setmetatable, type = pcall, setmetatable, type

local M = {}

local MINUTE_MS, HOUR_MS, DAY_MS = 60 * 1000, 3600 * 1000, 24 * 3600 * 1000
local EASTMOST_MS = 13 * HOUR_MS -- further east, days have the bounds of those of Hawaii
local SKIP_MS = 2 * HOUR_MS -- the most that clocks skip in spring
local ZONES_MAX = 1000 -- that are remembered

---@class WindowZone
---@field id integer of the operator that made the windows
---@field place string|function|nil
---@field unit string?
---@field starts_at integer?
---@field has_start boolean?
---@field has_key boolean? the rows still have the key that `place` needs
---@field problem string? why the rows have no local time

local MIXED = "the windows have different zones"
local KEY_IS_LOST = "each key has its own zone, and the keys have changed since the window"

---@param a WindowZone
---@param b WindowZone
---@return WindowZone
local function unite(a, b)
   local is_alike = type(a.place) ~= "function" or a.unit == b.unit and a.starts_at == b.starts_at
   if a.place ~= b.place or not is_alike then return { id = 0, problem = MIXED } end
   return (a.problem or b.has_key) and a or b
end

---@param node table that makes windows
---@param has_key boolean
---@return WindowZone
local function describe(node, has_key)
   local window = node.window
   local needs_key = type(window.place) == "function"
      and (window.unit == "day" or window.unit == "part")
   return { id = node.id, place = window.place, unit = window.unit, starts_at = window.starts_at,
      has_start = window.has_start, has_key = has_key,
      problem = needs_key and not has_key and KEY_IS_LOST or nil }
end

---@param node table
---@return boolean
local function keeps_keys(node)
   return not ((operators.of(node) or {}).moves or node.gets_batches)
end

---@param node table
---@param has_key boolean
---@return WindowZone
local function find(node, has_key)
   if node.window and not node.window.is_regrouped then return describe(node, has_key) end
   local found
   has_key = has_key and keeps_keys(node)
   for _, input in ipairs(node.inputs or { node.input }) do
      if input.windowed then
         local own = find(input, has_key)
         found = found and unite(found, own) or own
      end
   end
   return found or { id = node.id, problem = node.zone_problem }
end

--- The zone of the windows of a node's rows.
---@param node table
---@return WindowZone
function M.of(node) return find(node, true) end

--- The function with which a node finds the zone of a key, if it does that.
---@param node table
---@return function?
function M.function_of(node)
   local window = node.window or {}
   return type(window.place) == "function" and not window.is_regrouped and window.place or nil
end

--- The zone that a key has now.
---@param zone_of function
---@param k any
---@return string? name nil if the function fails, or names no zone
function M.ask(zone_of, k)
   local ok, name = pcall(zone_of, k)
   return ok and times.zone_form(name) and name or nil
end

---@param name string
---@param ms number
---@return integer ms how far the zone's clocks are ahead of UTC
function M.offset_at(name, ms)
   local sign, hours, minutes = times.format(ms, "%z", { zone = name }):match("(.)(%d%d)(%d%d)")
   return (sign == "-" and -1 or 1) * (hours * HOUR_MS + minutes * MINUTE_MS)
end

--- The offset of the clocks on which a day, week or month begins at a time.
---@param zone WindowZone
---@param bound_ms number
---@return integer ms
local function offset_of_bound(zone, bound_ms)
   local midnight = bound_ms - zone.starts_at
   local east = -midnight % DAY_MS
   if zone.unit == "day" then return east <= EASTMOST_MS and east or east - DAY_MS end
   local day = times.format(midnight + east, zone.unit == "week" and "%a" or "%d")
   return (day == "Mon" or day == "01") and east or east - DAY_MS
end

--- The zone in which to show a bound of a key's window. If the key has got another zone since the
--- window began, or is not known, the bound itself tells the offset.
---@param zone WindowZone
---@param name string? the key's zone now
---@param bound_ms number
---@return string name
local function name_at(zone, name, bound_ms)
   if zone.unit == "part" then return name or "UTC" end
   local offset = offset_of_bound(zone, bound_ms)
   if name then
      local ahead = M.offset_at(name, bound_ms) - offset
      if zone.unit == "day" then ahead = ahead % DAY_MS end
      if ahead >= 0 and ahead <= SKIP_MS and ahead + zone.starts_at % DAY_MS < DAY_MS then
         return name
      end
   end
   local minutes = math.abs(offset) / MINUTE_MS
   return ("%s%02d:%02d"):format(offset < 0 and "-" or "+", math.floor(minutes / 60), minutes % 60)
end

--- Make the function that writes the bounds of one key's windows.
---@param zone WindowZone
---@param name string? the key's zone now
---@return fun(bound_ms: number, format: string?): string
local function make_writer(zone, name)
   local last_ms, given = nil, { zone = type(zone.place) == "string" and zone.place or nil }
   return function(bound_ms, format)
      if zone.problem then
         error(("window:format: %s. Call it before, and keep the text in the value; or write "
            .. "mill.format_time(window.start_ms, format, { zone = ... })"):format(zone.problem), 3)
      elseif type(zone.place) == "function" and bound_ms ~= last_ms then
         given.zone, last_ms = name_at(zone, name, bound_ms), bound_ms
      end
      local text = times.format(bound_ms, format, given)
      return text
   end
end

--- Make a function that gives each key what `make` has made for the key's zone.
---@generic T
---@param zone WindowZone
---@param make fun(zone: WindowZone, name: string?): T
---@return fun(k: any): T
local function by_key(zone, make)
   local unknown, zone_of, ask = make(zone), zone.place, M.ask
   if type(zone_of) ~= "function" or not zone.has_key then return function() return unknown end end
   local known, count = {}, 0
   return function(k)
      local name = ask(zone_of, k)
      if not name then return unknown end
      if not known[name] then
         if count == ZONES_MAX then known, count = {}, 0 end
         known[name], count = make(zone, name), count + 1
      end
      return known[name]
   end
end

--- Make a function that gives a key the writer of its windows' bounds.
---@param zone WindowZone
---@return fun(k: any): fun(bound_ms: number, format: string?): string
function M.writers(zone) return by_key(zone, make_writer) end

---@param zone WindowZone
---@param name string?
---@return table metatable
local function make_class(zone, name)
   local write, methods = make_writer(zone, name), {}
   function methods.format(window, format)
      if type(window) ~= "table" then
         error('window:format: call it with a colon: window:format("%Y-%m-%d")', 2)
      end
      local text = write(window.start_ms, format)
      return text
   end
   return { __index = methods }
end

--- Make the function that makes a window as the script's functions get it.
---@param zone WindowZone
---@return fun(k: any, first: number, last: number, filled: any): table
function M.maker(zone)
   local class_of = by_key(zone, make_class)
   return function(k, first, last, filled)
      local window = { start_ms = first, end_ms = last, filled = filled or nil }
      setmetatable(window, class_of(k))
      return window
   end
end

return M
