--- `stream:plot()`: chooses a picture for the rows of a result.
---
---     windows, or `x` is a number     a line for each key; a time counts as a number
---     pairs, or `x` is a text         a bar for each row
---     results of histogram()          a bar for each bucket
---     other numbers                   a histogram of them
local C = require("tidemill.abi").C
local drawing = require "tidemill.tools.plot.drawing"
local grid = require "tidemill.tools.grid"
local inspect = require "tidemill.tools.inspect"
local json = require("tidemill.values.records").json
local times = require "tidemill.api.times"
local values = require "tidemill.values.values"

local is_object = grid.is_object

local M = {}

--- How many rows a plot can take.
M.ROWS_MAX = 200000

local BARS_MAX, SERIES_MAX, FIELDS_MAX, BINS = 40, 6, 4, 16
local USAGE = 'write plot(), plot("field") or plot { x = "field", y = "field", height = 10 }'

---@class tidemill.PlotRow
---@field key any
---@field value any
---@field window { start_ms: number, end_ms: number }?
---@field text string its JSON

---@param format string
local function fail(format, ...) error("plot: " .. format:format(...), 0) end

---@param given any
---@return { x: string?, y: string?, height: integer? }
local function read_options(given)
   local options = type(given) == "table" and given or { y = given }
   for name, value in pairs(options) do
      local is_field = (name == "x" or name == "y") and type(value) == "string"
      if name == "height" then
         if type(value) ~= "number" or value % 1 ~= 0 or value < 2 or value > 100 then
            fail("height must be a whole number from 2 to 100")
         end
      elseif not is_field then
         fail(USAGE)
      end
   end
   return options
end

--- `past` gives the result of a window as a record.
---@param text string
---@param shape string
---@return tidemill.PlotRow
local function read_row(text, shape)
   local row = json.decode(text)
   if shape ~= "records" then
      return { key = row[1], value = row[2], window = row[3], text = text }
   elseif is_object(row) and is_object(row.window) and row.window.start_ms then
      return { key = row.key, value = row.value or row, window = row.window, text = text }
   end
   return { value = row, text = text }
end

---@param row tidemill.PlotRow
---@param name string a field, a path with dots, "key" or "value"
---@return any
local function field_of(row, name)
   local value = row.value
   if is_object(value) and value[name] ~= nil then return value[name] end
   if name == "key" or name == "value" then return row[name] end
   for step in name:gmatch("[^.]+") do
      if not is_object(value) then return nil end
      value = value[step]
   end
   return value
end

---@param value any
---@return number? finite
local function number_of(value)
   local n = type(value) == "cdata" and tonumber((tostring(value):gsub("U?LL$", ""))) or value
   return type(n) == "number" and n - n == 0 and n or nil
end

local TIME_FORM = times.form("plot", {})

--- The place of a number, or of a date or time in ISO 8601, on an axis.
---@param value any
---@return number?
local function position_of(value)
   local is_time = type(value) == "string" and value:find("^%d%d%d%d%-%d%d%-%d%d")
   return number_of(is_time and C.mill_text_time(value, #value, TIME_FORM) or value)
end

---@param value any
---@return boolean
local function is_histogram(value) return is_object(value) and number_of(value.le_inf) ~= nil end

---@param value any
---@return string
local function label_of(value)
   return type(value) == "string" and value ~= "" and inspect.clean(value:sub(1, 200))
      or inspect.show(value)
end

--- The fields that can be drawn, and those with texts, in the order of the first rows.
---@param rows tidemill.PlotRow[]
---@param except string?
---@return string[] drawn
---@return string[] texts
local function find_fields(rows, except)
   local drawn, texts, seen = {}, {}, { [except or "window"] = true }
   local function add(row, name, value)
      local list = (number_of(value) or is_histogram(value)) and drawn
         or type(value) == "string" and texts
      local field = name or "value"
      if seen[field] then return end
      if list then
         seen[field], list[#list + 1] = true, field
      elseif is_object(value) then
         for _, inner in ipairs(grid.fields_in_order(row.text, value)) do
            add(row, name and name .. "." .. inner or inner, value[inner])
         end
      end
   end
   for i = 1, math.min(#rows, 1000) do add(rows[i], nil, rows[i].value) end
   return drawn, texts
end

---@param lines string[]
---@param format string
local function add_note(lines, format, ...) lines[#lines + 1] = "(" .. format:format(...) .. ")" end

-- --- bars ---

--- Numbers and times are in their order, and other keys by size, unless the user has sorted them.
local function sort_bars(points, how)
   local by_label = #points <= BARS_MAX
   for i, p in ipairs(points) do
      p.position = p.name == values.null and math.huge or position_of(p.name)
      p.place, by_label = i, by_label and p.position ~= nil
   end
   for _, p in ipairs(points) do
      p.rank = how.is_ordered and p.place or by_label and p.position or -p.y
   end
   table.sort(points, function(a, b)
      if a.rank ~= b.rank then return a.rank < b.rank end
      return a.place < b.place
   end)
end

local function draw_bars(lines, points, how)
   sort_bars(points, how)
   local bars = {}
   for i = 1, math.min(#points, BARS_MAX) do
      bars[i] = { label = label_of(points[i].name), y = points[i].y }
   end
   drawing.add_bars(lines, bars, how.width)
   if #points > #bars then
      add_note(lines, "the %s %d of %d rows", how.is_ordered and "first" or "largest", #bars,
         #points)
   end
end

--- The least of 1, 2 and 5 times a power of ten that is not below a number.
---@param least number
---@return number
local function round_step(least)
   local power = 10 ^ math.floor(math.log10(least))
   for _, factor in ipairs { 1, 2, 5 } do
      if factor * power >= least then return factor * power end
   end
   return 10 * power
end

--- A histogram of the numbers themselves.
local function draw_bins(lines, points, how)
   local low, high, are_whole = math.huge, -math.huge, true
   for _, p in ipairs(points) do
      low, high, are_whole = math.min(low, p.y), math.max(high, p.y), are_whole and p.y % 1 == 0
   end
   local step = round_step(math.max(high / BINS - low / BINS, math.abs(high) * 1e-12,
      (are_whole or low == high) and 1 or 1e-300))
   local function bin_of(n) return math.floor(n / step + 1e-9) end -- 0.3 / 0.1 is below 3
   local first, bars = bin_of(low), {}
   for bin = first, bin_of(high) do
      local form = are_whole and step == 1 and "%.14g" or "%.14g to < %.14g"
      bars[#bars + 1] = { label = form:format(bin * step, (bin + 1) * step), y = 0 }
   end
   for _, p in ipairs(points) do
      local one = bars[bin_of(p.y) - first + 1]
      one.y = one.y + 1
   end
   drawing.add_bars(lines, bars, how.width)
end

--- Each field of a histogram includes those before it; a bar does not.
---@param histogram table
---@return table[] bars
local function buckets_of(histogram)
   local bars, below = {}, 0
   for name, count in pairs(histogram) do
      local bound = tonumber((name:gsub("^le_", ""):gsub("minus_", "-"):gsub("_", ".")))
      bars[#bars + 1] = bound and { bound = bound, y = number_of(count) or 0 } or nil
   end
   table.sort(bars, function(a, b) return a.bound < b.bound end)
   for i, one in ipairs(bars) do
      one.label = i == #bars and i > 1 and "> " .. inspect.number(bars[i - 1].bound)
         or "<= " .. inspect.number(one.bound)
      one.y, below = one.y - below, one.y
   end
   return bars
end

---@param ms number
---@return string
local function time_text(ms) return os.date("!%Y-%m-%d %H:%M:%S", ms / 1000) or "?" end

local function draw_histograms(lines, points, how)
   for i = 1, math.min(#points, SERIES_MAX) do
      local row = points[i].row
      if row.key ~= nil then
         lines[#lines + 1] = label_of(row.key)
            .. (row.window and ", " .. time_text(row.window.start_ms) or "")
      end
      drawing.add_bars(lines, buckets_of(points[i].y), how.width)
   end
   if #points > SERIES_MAX then
      add_note(lines, "the first %d of %d histograms; filter chooses others", SERIES_MAX, #points)
   end
end

-- --- lines ---

--- The points of each key, the key with the highest peak first.
local function series_of(points, how)
   local list, by_key = {}, {}
   for _, p in ipairs(points) do
      local has_key = p.row.key ~= nil and how.x ~= "key"
      local id = has_key and json.encode(p.row.key) or ""
      if not by_key[id] then
         by_key[id] = { id = id, title = has_key and label_of(p.row.key) or nil, peak = p.y }
         list[#list + 1] = by_key[id]
      end
      local series = by_key[id]
      series[#series + 1], series.peak = p, math.max(series.peak, p.y)
   end
   table.sort(list, function(a, b)
      if a.peak ~= b.peak then return a.peak > b.peak end
      return a.id < b.id
   end)
   return list
end

--- All keys share their axes, so that they can be compared.
---@return tidemill.Frame
local function frame_of(list, how)
   local frame = { left = math.huge, right = -math.huge, low = math.huge, high = -math.huge }
   for i = 1, math.min(#list, SERIES_MAX) do
      for _, p in ipairs(list[i]) do
         frame.left, frame.right = math.min(frame.left, p.x), math.max(frame.right, p.x)
         frame.low, frame.high = math.min(frame.low, p.y), math.max(frame.high, p.y)
      end
   end
   local low, high = drawing.ends(frame.low, frame.high)
   frame.margin = 1 + math.max(#low, #high)
   frame.columns = math.max(2, how.width - frame.margin - 3)
   frame.rows = how.height or math.max(4, math.floor(10 / #list))
   return frame
end

--- A time that was a text is shown as it was written.
---@return string first
---@return string last
local function axis_labels(points, frame, how)
   if not how.x then return time_text(frame.left), time_text(frame.right) .. " UTC" end
   local first, last = drawing.ends(frame.left, frame.right)
   for _, p in ipairs(points) do
      if type(p.name) == "string" and p.x == frame.left then first = label_of(p.name) end
      if type(p.name) == "string" and p.x == frame.right then last = label_of(p.name) end
   end
   return first, last
end

local function draw_lines(lines, points, how)
   local list = series_of(points, how)
   local frame = frame_of(list, how)
   for i = 1, math.min(#list, SERIES_MAX) do
      table.sort(list[i], function(a, b) return a.x < b.x end)
      lines[#lines + 1] = list[i].title
      drawing.add_line(lines, list[i], frame)
   end
   drawing.add_axis(lines, frame, axis_labels(points, frame, how))
   if #list > SERIES_MAX then
      add_note(lines, "the %d of %d keys with the highest peaks; filter chooses others", SERIES_MAX,
         #list)
   end
end

-- --- which picture ---

--- The point of a row: y, and the name of its bar or the x of its line.
---@param row tidemill.PlotRow
---@param y number|table
---@param how table
---@return table
local function point_of(row, y, how)
   local p = { row = row, y = y, name = row.key }
   if how.x then
      p.name = field_of(row, how.x)
      p.x = not how.has_labels and position_of(p.name) or nil
   elseif row.window then
      p.x, p.reach = number_of(row.window.start_ms), number_of(row.window.end_ms)
   end
   return p
end

---@param rows tidemill.PlotRow[]
---@param field string
---@param how table
---@return table[] points all numbers, or all histograms
local function points_of(rows, field, how)
   local points = {}
   for _, row in ipairs(rows) do
      local value = field_of(row, field)
      local y = number_of(value) or is_histogram(value) and value
      local p = y and point_of(row, y, how)
      local lacks_x = p and how.x and p.name == nil
      if p and not lacks_x and type(y) == type((points[1] or p).y) then points[#points + 1] = p end
   end
   return points
end

---@param points table[]
---@return fun(lines: string[], points: table[], how: table)
---@return table[] points those that it can draw: null labels a bar, but has no place on a line
local function picture_for(points)
   if type(points[1].y) == "table" then return draw_histograms, points end
   local all_have_x, x_varies, placed = true, false, {}
   for _, p in ipairs(points) do
      if p.x or p.name ~= values.null then
         placed[#placed + 1] = p
         all_have_x, x_varies = all_have_x and p.x ~= nil, x_varies or p.x ~= placed[1].x
      end
   end
   if all_have_x and x_varies then return draw_lines, placed end
   return points[1].name == nil and draw_bins or draw_bars, points
end

--- The fields to draw. A few records with one text each are bars with that label.
---@param rows tidemill.PlotRow[]
---@param how table
---@return string[] chosen
---@return string all the fields that could be drawn, for a message
local function choose_fields(rows, how)
   local drawn, texts = find_fields(rows, how.x)
   local all = inspect.clean(table.concat(drawn, ", "))
   if rows[1].key == nil and not rows[1].window and #texts == 1 and #rows <= BARS_MAX then
      how.x, how.has_labels = how.x or texts[1], not how.x
   end
   if how.y then return { how.y }, all end
   if #drawn == 0 then
      fail("the rows have no numbers; count them first, as in :count_by_value():plot()")
   elseif #drawn > FIELDS_MAX then
      fail('choose a field, as in plot("%s"); these have numbers: %s', inspect.clean(drawn[1]), all)
   end
   return drawn, all
end

--- A single record of numbers, such as the result of summarize, has a bar for each field.
---@param rows tidemill.PlotRow[]
---@param how table
---@return table[]? bars
local function bars_of_fields(rows, how)
   if #rows > 1 or rows[1].key ~= nil or how.x then return nil end
   local bars, drawn, texts = {}, find_fields(rows)
   for i, field in ipairs(how.y and { how.y } or drawn) do
      bars[i] = { label = label_of(field), y = number_of(field_of(rows[1], field)) }
      if not bars[i].y then return nil end
   end
   return bars[1] and #bars <= BARS_MAX and #texts ~= 1 and bars or nil
end

---@param texts string[] the rows, as JSON
---@param shape string "records", "pairs" or "windows"
---@param given any the argument of plot
---@param width integer of the terminal
---@param is_ordered boolean? whether the user has chosen the order of the rows
---@return string[] lines
function M.lines(texts, shape, given, width, is_ordered)
   local options, rows, lines = read_options(given), {}, {}
   local how = { x = options.x, y = options.y, height = options.height, width = width,
      is_ordered = is_ordered }
   for i, text in ipairs(texts) do rows[i] = read_row(text, shape) end
   if #rows == 0 then return lines end
   local bars = bars_of_fields(rows, how)
   if bars then
      drawing.add_bars(lines, bars, width)
      return lines
   end
   local fields, all = choose_fields(rows, how)
   for _, field in ipairs(fields) do
      local points = points_of(rows, field, how)
      local needs = ("a number in %s%s"):format(inspect.show(field),
         how.x and " and a field " .. inspect.show(how.x) or "")
      if #points == 0 then
         fail("no row has %s; the fields with numbers: %s", needs, all ~= "" and all or "none")
      end
      if field ~= "value" then lines[#lines + 1] = inspect.clean(field) .. ":" end
      local draw, drawn = picture_for(points)
      draw(lines, drawn, how)
      if #drawn < #rows then
         add_note(lines, "%d of %d rows are left out: they need %s", #rows - #drawn, #rows, needs)
      end
   end
   return lines
end

return M
