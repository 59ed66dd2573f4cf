--- Shows rows as a table that fits into the terminal:
---
---      user | price
---     ------+-------
---      ann  |  3.50
---      bob  |     4
---
--- A row is a value. The fields of objects become columns. The key of a pair comes before them, and
--- so does the window of a window's result.
local columns = require "tidemill.tools.columns"
local inspect = require "tidemill.tools.inspect"
local json = require("tidemill.values.records").json
local units = require "tidemill.api.units"
local values = require "tidemill.values.values"

local M = {}

local WIDTH_MIN, CELL_MAX = 8, 60
local PADDED_MAX = 200 -- a wider cell does not widen the other rows
local STRING_MAX = 4000 -- bytes of a value that is shown whole

--- The names of an object's fields, in the order of its text.
function M.fields_in_order(text, object)
   local names, places = {}, {}
   for name in pairs(object) do
      names[#names + 1] = name
      places[name] = text:find(json.encode(name) .. ":", 1, true) or 0
   end
   table.sort(names, function(a, b)
      if places[a] ~= places[b] then return places[a] < places[b] end
      return a < b
   end)
   return names
end

--- Strings that could be taken for something else are quoted.
local QUOTED = { [""] = true, ["null"] = true, ["true"] = true, ["false"] = true }

local function cell_text(value)
   if value == nil then return "" end
   if type(value) ~= "string" then return inspect.show(value) end
   if QUOTED[value] or value:find("^%s") or value:find("%s$") then return inspect.show(value) end
   if #value <= STRING_MAX then return inspect.clean(value) end
   return ("%s... (%d bytes)"):format(inspect.clean(value:sub(1, STRING_MAX)), #value)
end

---@param value any decoded from JSON
---@return boolean
function M.is_object(value)
   return type(value) == "table" and value ~= values.null
      and (next(value) == nil or not values.list_length(value))
end

--- The columns of the rows, in the order in which they come.
---@param fields_of function(row) -> names of the row's fields in their order
function M.find_columns(rows, fields_of)
   local names, seen = {}, {}
   for i, row in ipairs(rows) do
      for _, name in ipairs(fields_of(i, row)) do
         if not seen[name] then
            seen[name] = true
            names[#names + 1] = name
         end
      end
   end
   return names
end

local function window_text(window)
   local length = units.format_duration(window.end_ms - window.start_ms)
   return ("%s +%s"):format(os.date("!%Y-%m-%d %H:%M:%S", window.start_ms / 1000), length)
end

--- Add the cells before the value: the key, and the window. Returns the value.
local function add_place(cells, row, shape)
   if shape == "records" then return row end
   cells[1] = row[1]
   if shape == "windows" then cells[2] = window_text(row[3]) end
   if shape == "bounds" then
      cells[2], cells[3] = units.format_time(row[3].start_ms), units.format_time(row[3].end_ms)
   end
   return row[2]
end

--- The parameters are those of M.lines. The shape "bounds" is "windows" with two columns for each.
--- @return table heads, table list of lists of values
function M.cells(rows, shape, fields_of)
   local heads = ({ records = {}, pairs = { "key" }, windows = { "key", "window" },
      bounds = { "key", "window_start", "window_end" } })[shape]
   local first, bodies, all_objects = #heads, {}, #rows > 0
   local cells = {}
   for i, row in ipairs(rows) do
      cells[i] = {}
      bodies[i] = add_place(cells[i], row, shape)
      all_objects = all_objects and M.is_object(bodies[i])
   end
   local names = all_objects and M.find_columns(bodies, fields_of) or {}
   for i, body in ipairs(bodies) do
      for j, name in ipairs(names) do cells[i][first + j] = body[name] end
      if #names == 0 then cells[i][first + 1] = body end
   end
   for j, name in ipairs(names) do
      heads[first + j] = name
      for i = 1, first do
         if heads[i] == name then heads[first + j] = "value." .. name end
      end
   end
   if #names == 0 then heads[first + 1] = "value" end
   return heads, cells
end

---@param heads string[]
---@param cells any[][]
---@return string[][] texts the heads, and then each row
local function texts_of(heads, cells)
   local texts = { {} }
   for j, head in ipairs(heads) do texts[1][j] = inspect.clean(tostring(head)) end
   for i, row in ipairs(cells) do
      texts[i + 1] = {}
      for j = 1, #heads do texts[i + 1][j] = cell_text(row[j]) end
   end
   return texts
end

--- An empty column still takes one blank.
---@param texts string[][]
---@param cell_max number?
---@return integer[]
local function widths_of(texts, cell_max)
   local widths = columns.widths(texts, cell_max)
   for j, width in ipairs(widths) do widths[j] = math.max(width, 1) end
   return widths
end

--- How wide each column is, and how many of them fit.
local function measure(texts, width)
   local widths, used = widths_of(texts, CELL_MAX), 0
   for j = 1, #widths do
      local room = width - used - 2
      if widths[j] > room then
         if j > 1 and room < WIDTH_MIN then return widths, j - 1 end
         widths[j] = math.max(room, 1)
      end
      used = used + widths[j] + 3
   end
   return widths, #widths
end

local function write_row(row, widths, count, is_number)
   local cells = {}
   for j = 1, count do
      local text = widths[j] < PADDED_MAX and columns.fit(row[j], widths[j]) or row[j]
      cells[j] = columns.pad(text, widths[j], is_number(j))
   end
   return (" " .. table.concat(cells, " | ")):match("^.*%S") or ""
end

local function write_table(texts, cells, widths, count)
   local lines, dashes = { write_row(texts[1], widths, count, function() end) }, {}
   for j = 1, count do dashes[j] = ("-"):rep(widths[j] + 2) end
   lines[2] = table.concat(dashes, "+")
   for i = 2, #texts do
      lines[i + 1] = write_row(texts[i], widths, count, function(j)
         return type(cells[i - 1][j]) == "number" or type(cells[i - 1][j]) == "cdata"
      end)
   end
   return lines
end

--- @param rows table list of values, or of {key, value, window}
--- @param shape string "records", "pairs" or "windows"
--- @param width integer of the terminal
--- @param fields_of function(i, value) -> list of names: the fields of row i in their order
--- @return table lines, table names of the columns for which there was no room
function M.lines(rows, shape, width, fields_of)
   local heads, cells = M.cells(rows, shape, fields_of)
   local texts = texts_of(heads, cells)
   local widths, count = measure(texts, width)
   return write_table(texts, cells, widths, count), { unpack(heads, count + 1) }
end

--- A table in which nothing is cut or left out. A single column may be wider than the terminal.
---@param heads string[]
---@param cells any[][]
---@param width number
---@return string[]? lines nil if it does not fit
function M.whole_lines(heads, cells, width)
   local texts = texts_of(heads, cells)
   local widths, used = widths_of(texts), -1
   for j, one in ipairs(widths) do used, widths[j] = used + one + 3, math.min(one, PADDED_MAX) end
   if used > width and #heads > 1 then return nil end
   local lines = write_table(texts, cells, widths, #heads)
   lines[2] = lines[2]:sub(1, math.min(used, width))
   return lines
end

--- The rows with one field on each line.
---@param heads string[]
---@param cells any[][]
---@return string[] lines
function M.field_lines(heads, cells)
   local texts, lines, width = texts_of(heads, cells), {}, 0
   for _, name in ipairs(texts[1]) do
      width = math.max(width, math.min(columns.width_of(name), CELL_MAX))
   end
   for i, row in ipairs(cells) do
      lines[#lines + 1] = ("-- row %d"):format(i)
      for j, name in ipairs(texts[1]) do
         if row[j] ~= nil then
            lines[#lines + 1] = (" %s | %s"):format(columns.pad(name, width), texts[i + 1][j])
         end
      end
   end
   return lines
end

return M
