--- Turns the rows of a result into lines, in the mode that `mode "csv"` has chosen. A process has
--- one prompt, so the mode is kept here.
local collections = require "tidemill.values.collections"
local exact_rows = require "tidemill.tools.exact_rows"
local format_kinds = require "tidemill.api.format_kinds"
local grid = require "tidemill.tools.grid"
local inspect = require "tidemill.tools.inspect"
local json = require("tidemill.values.records").json

local M = {}

local SAMPLES = format_kinds.code("samples")

local mode, is_terminal = "table", false
local first_notes = setmetatable({}, { __mode = "k" }) -- by a list of lines

--- The heads of the columns, and the values of each row. With `has_bounds`, a window takes two.
---@param texts string[]
---@param shape string
---@param has_bounds boolean?
---@return string[] heads
---@return any[][] cells
local function cells_of(texts, shape, has_bounds)
   local rows = {}
   for i, text in ipairs(texts) do rows[i] = exact_rows.as_written(text) end
   return grid.cells(rows, has_bounds and shape == "windows" and "bounds" or shape,
      function(i, object) return grid.fields_in_order(texts[i], object) end)
end

---@type table<string, fun(texts: string[], shape: string, width: integer): string[]>
local MODES = {}

function MODES.lines(texts, shape) return grid.field_lines(cells_of(texts, shape)) end

--- A file or a pipe has no width. On a terminal, a table that would lose text gives way to lines.
function MODES.table(texts, shape, width)
   local heads, cells = cells_of(texts, shape)
   local lines = grid.whole_lines(heads, cells, is_terminal and width or math.huge)
   return lines or grid.field_lines(heads, cells)
end

function MODES.json(texts) return collections.merged(texts) end

--- A format of tables, such as CSV, is a mode too.
---@param name string
---@return function?
local function find_mode(name)
   local write = SAMPLES[name].table_lines
   return MODES[name] or write and function(texts, shape)
      local heads, cells = cells_of(texts, shape, true)
      return write(heads, cells, json.encode)
   end
end

--- Begin a prompt.
---@param is_live boolean whether standard output is a terminal
function M.begin(is_live) mode, is_terminal = "table", is_live end

---@return string
function M.mode() return mode end

---@param name any
function M.set_mode(name)
   if type(name) ~= "string" or not find_mode(name) then
      error(('mode: the modes are "table", "lines", "json" and "csv", not %s')
         :format(inspect.show(name)), 0)
   end
   mode = name
end

--- Whether standard output is to hold nothing but rows, because a program reads it.
---@return boolean
function M.is_for_programs() return not is_terminal and mode ~= "table" and mode ~= "lines" end

---@param texts string[] the rows, as JSON
---@param shape string "records", "pairs" or "windows"
---@param width integer of the terminal
---@return string[] lines
function M.lines(texts, shape, width)
   return texts[1] and find_mode(mode)(texts, shape, width) or {}
end

--- Add a remark such as "(3 rows)" to the lines, or write it to standard error.
---@param lines string[]
---@param text string
function M.note(lines, text)
   if M.is_for_programs() then
      io.stderr:write(text, "\n")
   else
      lines[#lines + 1] = text
      first_notes[lines] = first_notes[lines] or #lines
   end
end

--- How many of the lines come before the first remark.
---@param lines string[]
---@return integer
function M.count_before_notes(lines)
   return (first_notes[lines] or #lines + 1) - 1
end

return M
