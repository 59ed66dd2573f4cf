--- The formats that the rooms declare, and what each can do. engine/pipeline/format/format.h and
--- table/table_format.h have the capabilities that C asks for.
---
--- A declaration lists the formats that sources read in `formats`, by name. Each may have:
---
---     order                      its place in lists of the formats
---     group                      the group of its own options, which sources then take
---     is_binary                  it has neither lines nor an encoding
---     frame                      how its input is cut by default (api/frames.lua). For a binary
---                                format a message is one frame, unless the option `frame` is set
---     gives_strings              it has no decoder: a script gets the bytes of each record
---     borrows_decoder            it has none of its own: its `check` chooses another format for C
---     is_hidden                  scripts cannot choose it by its name
---     has_types                  the option `types` applies, and all options of values
---     has_types_with             the same, but only together with this option
---     has_decimals               its fields have types, and `types` can only make them decimals
---     has_values                 the options of values apply, but not `types`
---     has_dates                  only `zone` and `year` apply
---     needs_names                its description has the names of the fields that a script reads
---     joins_lines                its records always may have several lines
---     takes_record_begins        else `in_place_of_record_begins` may advise something
---     file_endings               mill.file chooses the format for files with these endings
---     has_fixed_fields           all records of a file have the same fields, so lint checks names
---     is_one_line                a message with several lines has a record in each
---     has_empty_fields           an empty field is "" or null, as the option `null` says
---     time_field                 the field that always has the type time
---     time_units                 the units of the fields that are times, by name, for event_time
---     http_receiver              the receiver of listen("http://..."), which logs messages
---     http_lists                 the options that it gets as settings, with a line for each text
---     takes_pattern              the option `pattern` describes its lines
---     lines_are_json             a line is a record as JSON, so a test may give a table for it
---     table_endings              mill.table reads it, by default from files with these endings
---
--- The formats that outputs write with columns are in `table_formats`. Each may have:
---
---     has_types                  columns have types; else values are written as text
---     has_header                 a file may begin with the names of its columns
---     own_compression            why the option `compress` does not apply
---
--- The tools ask a room's code for "samples", a table by the name of a format. An entry may have:
---
---     guess_types(path, given)   returns the option `types` for a file, as mill.file needs it
---     has_header(given)          returns whether a line of names comes before the records
---     lines_of(rows, fields, given, show)   returns lines that read as these rows. `fields` lists
---                                the rows' fields; show(value) gives the text of a number or table
---     table_lines(heads, rows, show)   returns lines for a mode of the prompt; a row is a list
---
--- An option with `of_format` is refused with other formats.
local rooms = require "tidemill.api.rooms"

local M = {}

--- Capabilities by the name of a format: those of sources, and those of outputs with columns.
M.INPUTS, M.TABLES = rooms.FORMATS, {}
for _, room in ipairs(rooms.ALL) do
   for name, can in pairs(room.table_formats or {}) do M.TABLES[name] = can end
end

local NONE = {}

--- The capabilities of a source's format.
---@param name string? nil is "text"
---@return table
function M.can(name) return M.INPUTS[name or "text"] or NONE end

--- Return the code that rooms have for a purpose, by the name of a format.
---@param purpose "formats"|"samples"
---@return table<string, table> code; an empty table for a format without code
function M.code(purpose)
   local found = {}
   for _, by_name in ipairs(rooms.code(purpose)) do
      for name, code in pairs(by_name) do found[name] = code end
   end
   return setmetatable(found, { __index = function() return NONE end })
end

--- Return the names of the formats that have the first capability, then the second, and so on.
---@param ... string
---@return string[]
function M.names_with(...)
   local names = {}
   for _, capability in ipairs { ... } do
      for _, name in ipairs(rooms.GROUPS.format.options.format) do
         if M.INPUTS[name][capability] then names[#names + 1] = name end
      end
   end
   return names
end

return M
