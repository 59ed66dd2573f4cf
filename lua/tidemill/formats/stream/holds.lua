--- What a stream holds, as the words of the option `holds` and of each line. The reader's plan
--- depends on it, so its script must say it before any line is read.
local calendar = require "tidemill.operators.windows.calendar"
local inference = require "tidemill.operators.changes.inference"
local inputs = require "tidemill.api.inputs"
local timing = require "tidemill.api.timing"
local units = require "tidemill.api.units"
local window_zones = require "tidemill.api.window_zones"

local M = {}

---@class tidemill.Holds
---@field keyed boolean?
---@field timed boolean?
---@field windowed boolean?
---@field window table? as a window's node has it; nil if the rows have several kinds of windows
---@field may_be_filled boolean?
---@field for_ms number? the rows change: see operators/changes/inference.lua
---@field has_ids boolean? several changing rows may have one key and window
---@field has_columns boolean? the values may be those of columns with types (keys.lua)

local show = units.format_duration

---@param node table
---@return table? window
local function window_of(node)
   local window, zone = timing.window_of(node), window_zones.of(node)
   if not window or zone.problem or type(zone.place) == "function" then return nil end
   local size = window.shown_size or window.size
   return {
      kind = window.shown_size and "sliding" or window.kind, size = size, slide = window.slide,
      emit = window.emit, unit = window.unit, place = zone.place,
      starts_at = zone.has_start and zone.starts_at or nil,
   }
end

--- What the rows of a node are.
---@param node table
---@return tidemill.Holds
function M.of(node)
   local changes = node.changes
   return {
      keyed = node.keyed, timed = inference.time_of(node) ~= nil, windowed = node.windowed,
      window = node.windowed and window_of(node) or nil, may_be_filled = node.may_be_filled,
      for_ms = changes and changes.for_ms,
      has_ids = changes and (changes.shares_keys or not node.keyed),
      has_columns = (inputs.find(node, "column_types")[1] or inputs.find(node, "key_watcher")[1])
         and true,
   }
end

---@param window table
---@return string
local function show_kind(window)
   if window.unit then
      return "calendar=" .. (window.unit == "part" and show(window.size) or window.unit)
   end
   return ("%s=%s%s"):format(window.kind, show(window.size),
      window.kind == "sliding" and "/" .. show(window.slide) or "")
end

---@param window table?
---@return string
local function show_window(window)
   if not window then return "windows" end
   return ("%s%s%s%s"):format(show_kind(window), window.place and " zone=" .. window.place or "",
      window.starts_at and " starts_at=" .. show(window.starts_at) or "",
      window.emit == "update" and " open" or "")
end

---@param holds tidemill.Holds
---@return string
function M.text(holds)
   local words = { holds.keyed and "pairs" or "records" }
   local function add(word) words[#words + 1] = word or nil end
   add(holds.timed and "time")
   add(holds.windowed and show_window(holds.window))
   add(holds.may_be_filled and "filled")
   add(holds.for_ms and "changes" .. (holds.for_ms < math.huge and "=" .. show(holds.for_ms) or ""))
   add(holds.has_ids and "ids")
   add(holds.has_columns and "columns")
   return table.concat(words, " ")
end

local PERIODS = { day = true, week = true, month = true }

---@param words table<string, string>
---@param emit string
---@return table? window
local function read_calendar(words, emit)
   local unit = PERIODS[words.calendar] and words.calendar or "part"
   local size = unit ~= "part" and 1 or units.duration(words.calendar)
   if not size or size == 0 then return nil end
   local window = calendar.describe(unit, size, words.zone, units.duration(words.starts_at or ""))
   window.emit = emit
   return window
end

---@param kind string
---@param text string
---@param emit string
---@return table? window
local function read_sizes(kind, text, emit)
   local size_text, slide_text = text:match("^([^/]*)/?(.*)$")
   local size = units.duration(size_text)
   local slide = kind ~= "sliding" and size or units.duration(slide_text)
   if not (size and slide and size > 0 and slide > 0) then return nil end
   return { kind = kind, size = size, slide = slide, pane = units.common_divisor(size, slide),
      emit = emit }
end

---@param words table<string, string>
---@return table? window
local function read_window(words)
   local emit = words.open and "update" or "final"
   if words.calendar then return read_calendar(words, emit) end
   local kind = words.tumbling and "tumbling" or words.sliding and "sliding" or "session"
   return read_sizes(kind, words[kind] or "", emit)
end

--- Windows need keys, only changing rows have ids, and changing records need them.
---@param holds tidemill.Holds
---@return boolean?
local function is_possible(holds)
   if not holds.for_ms then return not holds.has_ids and (holds.keyed or not holds.windowed) end
   return holds.keyed or holds.has_ids and not holds.windowed
end

---@param window table
---@return table as window_of gives it
local function as_written(window)
   return setmetatable({ starts_at = window.has_start and window.starts_at or false },
      { __index = window })
end

---@param text string
---@return tidemill.Holds? nil if no writer would say that
function M.read(text)
   local words = {}
   for name, value in text:gmatch("([^ =]+)=?(%S*)") do words[name] = value end
   local function has(word) return words[word] and true end
   local window = read_window(words)
   local holds = {
      keyed = has "pairs", timed = has "time", windowed = window and true or has "windows",
      window = window and as_written(window), may_be_filled = has "filled", has_ids = has "ids",
      for_ms = words.changes == "" and math.huge or units.duration(words.changes or ""),
      has_columns = has "columns",
   }
   if not is_possible(holds) or M.text(holds) ~= text then return nil end
   holds.window = window
   return holds
end

return M
