--- `describe(stream)` at the prompt: the fields of a stream's rows, with their types, nulls,
--- different values, extremes and examples.
local characters = require "tidemill.values.characters"
local display = require "tidemill.tools.display"
local exact_rows = require "tidemill.tools.exact_rows"
local grid = require "tidemill.tools.grid"
local inspect = require "tidemill.tools.inspect"
local json = require("tidemill.values.records").json
local null = require("tidemill.values.values").null
local tallies = require("tidemill.api.questions").tallies

local M = {}

local FIELDS_MAX, DEPTH_MAX, EXAMPLES_MAX, CELL_MAX = 200, 8, 3, 24
local COLUMNS = { "field", "type", "nulls", "distinct", "least", "greatest", "examples" }
local ROOTS = { records = { "" }, pairs = { "key", "value" } }
ROOTS.windows = { "key", "value", "window" }

local ELEMENTS = {} -- the name under which a list keeps the summary of its elements

---@class FieldSummary
---@field count integer of rows
---@field tallies table[] by the numbers of the fields
local Summary = {}
Summary.__index = Summary

---@param path string
---@param name string?
---@return table field a list of its parts
function Summary:new_field(path, name)
   table.insert(self.tallies, tallies.new(math.huge))
   return { path = path, name = name, number = #self.tallies, examples = {}, by_name = {} }
end

local function path_of(parent, name)
   if name == ELEMENTS then return parent .. "[]" end
   if not name:find("^[%a_][%w_]*$") then return ("%s[%s]"):format(parent, inspect.show(name)) end
   return parent == "" and name or parent .. "." .. name
end

function Summary:part_of(field, name)
   if not field.by_name[name] and #self.tallies < FIELDS_MAX + #self.roots then
      field[#field + 1] = self:new_field(path_of(field.path, name),
         name ~= ELEMENTS and name or nil)
      field.by_name[name] = field[#field]
   end
   self.is_cut = self.is_cut or not field.by_name[name]
   return field.by_name[name]
end

local function add_example(examples, value)
   if #examples == EXAMPLES_MAX or value == nil or rawequal(value, null) then return end
   local text = inspect.show(value)
   if not examples[text] then examples[#examples + 1], examples[text] = text, true end
end

function Summary:add_fields(field, record, depth)
   for name, value in pairs(record) do
      if not field.by_name[name] and not self.is_cut then
         for _, new in ipairs(grid.fields_in_order(self.text, record)) do
            self:part_of(field, new)
         end
      end
      self:add(field.by_name[name], value, depth + 1)
   end
end

function Summary:add(field, value, depth)
   if not field then return end
   local kind = tallies.add(self.tallies[field.number], value)
   if not kind or depth == DEPTH_MAX then
      add_example(field.examples, value)
   elseif kind == "list" then
      local part = self:part_of(field, ELEMENTS)
      for _, element in ipairs(value) do self:add(part, element, depth + 1) end
   else
      self:add_fields(field, value, depth)
   end
end

---@param texts string[] rows as JSON
---@param shape string as in grid.lua
---@return FieldSummary
function M.new(texts, shape)
   local self = setmetatable({ tallies = {}, roots = {}, count = #texts }, Summary)
   for i, path in ipairs(ROOTS[shape]) do self.roots[i] = self:new_field(path) end
   for _, text in ipairs(texts) do
      local row = exact_rows.as_written(text)
      if shape == "records" then row = { row } end
      self.text = text
      for i, root in ipairs(self.roots) do self:add(root, row[i], 1) end
   end
   return self
end

--- The fields, as tallies.of_stream wants them.
---@return Outline[]
function Summary:outline()
   local function copy(field)
      local outline = { name = field.name, number = field.number }
      for i, part in ipairs(field) do outline[i] = copy(part) end
      return outline
   end
   local roots = copy(self.roots)
   roots.size = #self.tallies
   return roots
end

---@param all table the row of tallies.of_stream
function Summary:replace_tallies(all) self.tallies, self.count = all, table.remove(all) end

---@param tally table
---@return string types
---@return integer count of values that are not null
local function types_of(tally)
   local names, count = {}, 0
   for _, kind in ipairs(tallies.KINDS) do
      count = count + tally[kind]
      names[#names + 1] = kind ~= "empty" and tally[kind] > 0 and kind or nil
   end
   return names[1] and table.concat(names, " or ") or count > 0 and "empty table" or "unknown",
      count
end

--- A share is never rounded to none or to all.
---@param nulls integer
---@param places integer
---@return string|integer
local function nulls_of(nulls, places)
   if nulls == 0 then return 0 end
   local share = ("%.0f"):format(100 * nulls / places)
   if share == "0" then share = "<1" elseif share == "100" and nulls < places then share = ">99" end
   return ("%d (%s%%)"):format(nulls, share)
end

---@param value any
---@param size integer
---@return any
local function shorten(value, size)
   if type(value) == "number" and value - value ~= 0 then return inspect.number(value) end
   if type(value) ~= "string" or #value <= size then return value end
   return characters.head(value, size - 2) .. ".."
end

--- The grid would put the text "true" in quotes.
local function examples_of(field)
   local text = table.concat(field.examples, ", ")
   if text == "true" or text == "false" then return text == "true" end
   return text ~= "" and shorten(text, 2 * CELL_MAX) or nil
end

---@param tally table
---@return string|integer|nil
function Summary:distinct_of(tally)
   local count, is_estimate = tallies.distinct(tally)
   self.has_estimate = self.has_estimate or is_estimate
   return is_estimate and ("~%d"):format(count) or count > 0 and count or nil
end

--- @param places integer how many records or list elements could have the field
function Summary:add_rows(rows, field, places)
   local tally = self.tallies[field.number]
   if not self.is_blank_null then tallies.accept_blanks(tally) end
   self.has_blanks = self.has_blanks or tally.blanks > 0
   local types, count = types_of(tally)
   local least, greatest = tallies.extremes(tally)
   if field.path ~= "" or types ~= "record" or count < places then
      rows[#rows + 1] = {
         field.path == "" and "(the row)" or field.path, types, nulls_of(places - count, places),
         self:distinct_of(tally),
         shorten(least, CELL_MAX), shorten(greatest, CELL_MAX), examples_of(field),
      }
   end
   for _, part in ipairs(field) do
      self:add_rows(rows, part, part.name and tally.record + tally.empty or tally.elements)
   end
end

---@param rows any[][]
---@param count integer of columns
---@return string[] rows as JSON
local function write_rows(rows, count)
   local texts = {}
   for i, row in ipairs(rows) do
      local members = {}
      for j = 1, count do
         members[#members + 1] = row[j] ~= nil and ('"%s":%s'):format(COLUMNS[j],
            json.encode(row[j])) or nil
      end
      texts[i] = "{" .. table.concat(members, ",") .. "}"
   end
   return texts
end

--- On a narrow terminal, the examples give way first.
---@param width integer of the terminal
---@param is_blank_null boolean? the format writes a missing value as an empty string
---@return string[] lines
function Summary:lines(width, is_blank_null)
   local rows = {}
   self.is_blank_null = is_blank_null
   for _, root in ipairs(self.roots) do self:add_rows(rows, root, self.count) end
   local lines = display.lines(write_rows(rows, #COLUMNS), "records", width)
   if display.mode() == "table" and #lines > #rows + 2 then
      lines = display.lines(write_rows(rows, #COLUMNS - 1), "records", width)
   end
   if self.is_cut then
      display.note(lines, ("only the first %d fields are listed"):format(FIELDS_MAX))
   end
   if self.has_blanks then
      display.note(lines, 'empty strings count as nulls here; a function sees them as ""')
   end
   if self.has_estimate then
      display.note(lines, "~ marks an estimate, usually within 5%; mill.distinct counts exactly")
   end
   return lines
end

return M
