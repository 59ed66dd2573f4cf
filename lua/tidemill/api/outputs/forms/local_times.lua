--- The option local_times: the bounds of windows that have a zone, in columns and folders.
local abi = require "tidemill.abi"
local editions = require "tidemill.api.editions"
local format_kinds = require "tidemill.api.format_kinds"
local options = require "tidemill.api.options"
local timing = require "tidemill.api.timing"
local values = require "tidemill.values.values"
local window_zones = require "tidemill.api.window_zones"

local C = abi.C

local M = {}

local HOUR_MS = 3600 * 1000
local DAY_MS = 24 * HOUR_MS

--- Whether 0.3.0 had windows of this zone. It wrote their bounds in UTC.
---@param zone WindowZone
---@return boolean
local function is_released(zone) return type(zone.place) == "string" and not zone.has_start end

--- Whether two windows would get the same bounds when summer time ends. A format with types has no
--- place for the offset.
---@param zone WindowZone
---@param input table
---@param format string?
---@return boolean
local function repeats_times(zone, input, format)
   if zone.unit ~= "part" or not (format_kinds.TABLES[format] or {}).has_types then return false end
   local window = timing.window_of(input)
   return not window or window.slide <= HOUR_MS
end

---@param what string
---@param input table
---@param zone WindowZone
---@param format string?
---@return WindowZone? of_folders, WindowZone? of_columns, boolean? is_new
local function choose_default(what, input, zone, format)
   local repeats = repeats_times(zone, input, format)
   if is_released(zone) and zone.place == "UTC" then return nil end
   if (is_released(zone) or repeats) and editions.follows("local_times") then
      return zone, not repeats and zone or nil, true
   end
   if not is_released(zone) then return zone, zone end
   table.insert(input.job.notes, ("%s%s: the bounds of the windows are written in UTC, where a day "
      .. "of %s may have another date. Write local_times = true for those of that zone, or false "
      .. "to keep UTC"):format(options.where(), what, zone.place))
end

--- Decide whether an output writes local times.
---@param what string the output
---@param input table the node that it reads
---@param wanted boolean? the option
---@param shows_bounds boolean whether a column or a folder gets a bound as a time
---@param format string?
---@return WindowZone? of_folders, WindowZone? of_columns nil: UTC
---@return boolean? is_new a default has decided, which earlier releases did not have
function M.choose(what, input, wanted, shows_bounds, format)
   local zone = input.windowed and shows_bounds and wanted ~= false and window_zones.of(input)
   if not zone or not zone.place and not zone.problem then return nil end
   if not zone.problem then
      if wanted then return zone, zone end
      return choose_default(what, input, zone, format)
   end
   if wanted then options.fail("%s: local_times: %s; remove the option", what, zone.problem) end
   table.insert(input.job.notes, ("%s%s: %s, so their bounds are written in UTC. Put "
      .. "window:format() into the value before that; local_times = false ends this warning")
      :format(options.where(), what, zone.problem))
   editions.refuse("many_zones", ("%s: %s, so their bounds have no local time. Write local_times = "
      .. "false for UTC; for a local date, also put window:format() into the value before that")
      :format(what, zone.problem))
end

--- Keep a default from changing the bounds in a folder that has files (engine/job/start/compare.c).
---@param node table the output
---@param input table
---@param is_local { folders: boolean?, columns: boolean? } nil: these have no bounds
---@param is_new boolean? see M.choose
function M.guard(node, input, is_local, is_new)
   local zone = input.windowed and window_zones.of(input)
   if not (zone and zone.place and editions.silences("local_times")) then return end
   local was_local = not is_released(zone)
   local words = { [true] = "local time", [false] = "UTC" }
   for _, part in ipairs { "folders", "columns" } do
      if is_local[part] == not was_local then
         node.detail = ("%s %s in %s"):format(node.detail or "", part, words[not was_local])
         node.settings.needs_choice = is_new and ("its earlier files may have the bounds of "
            .. "windows in %s, unlike the new ones. Write local_times = %s to go on as before, or "
            .. "%s to change"):format(words[was_local], was_local, not was_local)
      end
   end
end

--- The format of a bound as text: a date if that says all, else a time with its offset.
---@param zone WindowZone
---@param bound_ms number
---@return string
local function text_format(zone, bound_ms)
   if zone.unit ~= "part" and zone.starts_at % DAY_MS == 0 then return "%F" end
   return bound_ms % 1000 == 0 and "%FT%T%:z" or "%FT%T.%f%:z"
end

--- Make a function that gives a bound of a key's window as a local time.
---@param zone WindowZone
---@param format string? of a file whose columns have types; it gets the time without an offset
---@return fun(k: any, bound_ms: number): string
function M.writer(zone, format)
   local writer_of = window_zones.writers(zone)
   local fixed = format and format_kinds.TABLES[format].has_types and "%FT%T.%f"
   return function(k, bound_ms)
      local text = writer_of(k)(bound_ms, fixed or text_format(zone, bound_ms))
      return text
   end
end

---@param b ffi.cdata*
---@param text string
local function put(b, text) C.mill_json_raw(b, text, #text) end

--- Make the writer of a result with local times, for engine/pipeline/format/table/table_row.h.
---@param zone WindowZone
---@param format string
---@return RowWriter
function M.pair_writer(zone, format)
   local start_of, end_of = M.writer(zone, format), M.writer(zone, format)
   return function(b, v, k, first, last, filled)
      put(b, "[")
      values.json(b, k, 1)
      put(b, ",")
      values.json(b, v, 1)
      if first then
         put(b, ',{"start_ms":')
         C.mill_json_number(b, first)
         put(b, ',"end_ms":')
         C.mill_json_number(b, last)
         put(b, ',"local_start":"')
         put(b, start_of(k, first))
         put(b, '","local_end":"')
         put(b, end_of(k, last))
         put(b, filled and '","filled":true}' or '"}')
      end
      put(b, "]")
   end
end

return M
