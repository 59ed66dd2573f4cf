--- `describe(stream)` at the prompt: the fields of a stream's first rows, with their types, how
--- often they are null or missing, and examples.
local exact_rows = require "tidemill.tools.exact_rows"
local grid = require "tidemill.tools.grid"
local inspect = require "tidemill.tools.inspect"
local values = require "tidemill.values.values"

local M = {}

local FIELDS_MAX, DEPTH_MAX, EXAMPLES_MAX = 200, 8, 3
local COLUMNS = { "field", "type", "nulls", "examples" }

local function type_of(value)
   if type(value) == "cdata" then return "number" end
   if type(value) ~= "table" then return type(value) end
   return next(value) ~= nil and values.list_length(value) and "list" or "record"
end

local function is_null(value) return value == nil or value == values.null end

--- Append a text to a list, unless the list has that text.
local function add_once(list, text)
   for _, known in ipairs(list) do
      if known == text then return end
   end
   list[#list + 1] = text
end

--- A field has `count` values, of which `records` have fields of their own. Its nulls are its
--- parent's `records` (or `elements`) minus `count`.
local function new_field(path)
   return { path = path, count = 0, records = 0, elements = 0, types = {}, examples = {},
      children = {}, by_name = {} }
end

local function child_of(summary, field, name, path)
   if not field.by_name[name] and summary.size < FIELDS_MAX then
      summary.size = summary.size + 1
      field.by_name[name] = new_field(path())
      table.insert(field.children, field.by_name[name])
   end
   summary.is_cut = summary.is_cut or not field.by_name[name]
   return field.by_name[name]
end

local function path_of(parent, name)
   if not name:find("^[%a_][%w_]*$") then return ("%s[%s]"):format(parent, inspect.show(name)) end
   return parent == "" and name or parent .. "." .. name
end

local ELEMENTS = {} -- the name under which a list keeps the summary of its elements

local add_value

local function add_fields(summary, field, record, depth)
   field.records = field.records + 1
   for name in pairs(record) do
      if not field.by_name[name] and not summary.is_cut then
         for _, new in ipairs(grid.fields_in_order(summary.text, record)) do
            child_of(summary, field, new, function() return path_of(field.path, new) end)
         end
      end
      add_value(summary, field.by_name[name], record[name], depth + 1)
   end
end

local function add_elements(summary, field, list, depth)
   local child = child_of(summary, field, ELEMENTS, function() return field.path .. "[]" end)
   field.elements = field.elements + #list
   for _, element in ipairs(list) do add_value(summary, child, element, depth + 1) end
end

function add_value(summary, field, value, depth)
   if not field or is_null(value) then return end
   local kind = type_of(value)
   field.count = field.count + 1
   if type(value) == "table" and next(value) == nil then -- an empty list or record
      field.records, field.has_empty = field.records + 1, true
      return
   end
   add_once(field.types, kind)
   if type(value) ~= "table" or depth == DEPTH_MAX then
      if #field.examples < EXAMPLES_MAX then add_once(field.examples, inspect.show(value)) end
   elseif kind == "list" then
      add_elements(summary, field, value, depth)
   else
      add_fields(summary, field, value, depth)
   end
end

local function types_of(field)
   if field.types[1] then return table.concat(field.types, " or ") end
   return field.has_empty and "empty table" or "unknown"
end

--- The grid would put the text "true" in quotes.
local function examples_of(field)
   local text = table.concat(field.examples, ", ")
   if text == "true" or text == "false" then return text == "true" end
   return text ~= "" and text or nil
end

local function add_rows(rows, field, places)
   local is_only_records = #field.types == 1 and field.types[1] == "record"
   if field.path ~= "" or not is_only_records or field.count < places then
      rows[#rows + 1] = {
         field = field.path == "" and "(the row)" or field.path,
         type = types_of(field),
         nulls = places - field.count,
         examples = examples_of(field),
      }
   end
   for _, child in ipairs(field.children) do
      add_rows(rows, child, child == field.by_name[ELEMENTS] and field.elements or field.records)
   end
end

--- @param texts table list of rows as JSON
--- @param shape string as in grid.lua
--- @param width integer of the terminal
--- @return table lines
function M.lines(texts, shape, width)
   if #texts == 0 then return {} end
   local summary, rows = { size = 0 }, {}
   local roots = shape == "records" and { new_field("") }
      or { new_field("key"), new_field("value"), shape == "windows" and new_field("window") or nil }
   for _, text in ipairs(texts) do
      local row = exact_rows.as_written(text)
      summary.text = text
      for i, root in ipairs(roots) do
         if shape == "records" then
            add_value(summary, root, row, 1)
         else
            add_value(summary, root, row[i], 1)
         end
      end
   end
   for _, root in ipairs(roots) do add_rows(rows, root, #texts) end
   local lines = grid.lines(rows, "records", width, function() return COLUMNS end)
   if summary.is_cut then
      lines[#lines + 1] = ("only the first %d fields are listed"):format(FIELDS_MAX)
   end
   return lines
end

return M
