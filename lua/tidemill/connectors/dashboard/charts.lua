--- to_dashboard: the rows become a live chart (engine/observe/web/chart.h).
local options = require "tidemill.api.options"
local records = require "tidemill.values.records"
local rooms = require "tidemill.api.rooms"
local shown = require "tidemill.connectors.dashboard.shown"
local target_keys = require "tidemill.api.outputs.target_keys"

local OPTIONS = rooms.options("Stream", "to_dashboard")

local ROWS = { line = 8, bar = 10, table = 20, number = 6 }
local TITLE_BYTES_MAX, THRESHOLDS_MAX = 100, 8

local function is_finite(n) return type(n) == "number" and math.abs(n) < math.huge end

--- @return string JSON: a list of {name, value}, lowest first
local function check_thresholds(given, kind)
   if kind ~= "line" and kind ~= "bar" then
      options.fail('to_dashboard: threshold is an option of kind = "line" and kind = "bar"')
   end
   local list = {}
   for name, value in pairs(type(given) == "table" and given or { given }) do
      name, value = type(name) == "string" and name or "", tonumber(value) -- mill.arg gives texts
      if not is_finite(value) or #list == THRESHOLDS_MAX or #name > TITLE_BYTES_MAX then
         options.fail("to_dashboard: threshold must be a number, or up to %d with short names, "
            .. "as in { warning = 300, critical = 500 }", THRESHOLDS_MAX)
      end
      list[#list + 1] = { name, value }
   end
   table.sort(list, function(a, b) return a[2] < b[2] or a[2] == b[2] and a[1] < b[1] end)
   return list[1] and records.json.encode(list)
end

--- Whether a stream's rows are results of windows, though they may have lost the window.
---@param node table
---@return boolean?
local function is_of_windows(node)
   while node.input and not node.stage do node = node.input end
   return node.windowed or node.inputs ~= nil and not node.stage and is_of_windows(node.inputs[1])
end

--- A line shows how rows have changed. Only the point of a window can be withdrawn.
---@param settings table
---@param input table
---@return boolean
local function is_history(settings, input)
   return settings.kind == "line" and not (input.windowed or settings.time and is_of_windows(input))
end

--- The field with a point's time, if that tells the points of a series apart.
local function time_key_of(settings) return not settings.by_arrival and settings.time or nil end

--- A row of a chart is known by its key, and by its time if the chart has rows of several.
---@param settings table
---@param input table
---@return table? target nil: a table lists rows that have no key
local function target_of(settings, input)
   local key, time = settings.key, settings.time
   if input.keyed and not key and not time then return { by_window = "start_ms" } end
   if not input.keyed and not key and settings.kind == "table" then return nil end
   local target = target_keys.made_by(input, function(v, k)
      if key then k = target_keys.field(v, key) end
      local parts = { k == nil and "" or k }
      if time and not settings.by_arrival then parts[2] = target_keys.field(v, time) end
      return parts
   end, { settings.by_arrival or false })
   target.key_reads = { time_key_of(settings) }
   target.by_window, target.reads_value = not time and "start_ms", (key or time) ~= nil
   target.compares_texts, target.name = nil, (key or "") .. "," .. (time or "")
   return target
end

--- Whether a null removes only the row of its own time. With keep = "each", rows that have the time
--- of their batch need the opposite.
---@param settings table
---@param input table
---@return true?
local function withdraws(settings, input)
   local changes = input.changes
   local has_nulls = changes and (input.nulls_from or not changes.is_plain or settings.key
      or settings.time)
   local minds_time = input.windowed or settings.time or settings.keep == "newest"
   return has_nulls and minds_time and true or nil
end

return function(title, given)
   if type(title) ~= "string" or title == "" or #title > TITLE_BYTES_MAX or title:find("%c") then
      options.fail('to_dashboard: needs a title of 1 to %d bytes, such as "views", not %s',
         TITLE_BYTES_MAX, options.show(title))
   end
   local settings = options.check("to_dashboard", OPTIONS, given)
   settings.title = title
   settings.rows = settings.rows or ROWS[settings.kind]
   if settings.threshold ~= nil then
      settings.threshold = check_thresholds(settings.threshold, settings.kind)
   end
   local target = "dashboard:" .. title
   local node = {
      target = target, owns = target, format = "rows", settings = settings,
      if_shared = "draw one chart, %q; give each its own title",
      target_of = function(input) return target_of(settings, input) end,
      make_deleter = target_keys.make_deleter, way_to_key = "name a field in the option key",
   }
   function node.follow(input)
      settings.keep = settings.keep or shown.keep(input)
      settings.if_off = shown.if_off(input.job)
      node.shows_versions = input.changes and is_history(settings, input)
      if node.shows_versions then return end
      settings.by_arrival = input.changes and settings.time and settings.kind ~= "line"
         and settings.keep == "each" or nil
      settings.withdraws = not settings.by_arrival and withdraws(settings, input) or nil
   end
   return node
end
