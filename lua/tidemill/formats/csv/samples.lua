--- What the tools ask of CSV: see `samples` in api/format_kinds.lua.
local abi = require "tidemill.abi"
local values = require "tidemill.values.values"
local ffi, C = abi.ffi, abi.C

ffi.cdef "bool mill_csv_is_formula(const char *text, size_t size);"

local HEAD_BYTES, COLUMNS_MAX = 64 * 1024, 1024
local names_type = ffi.typeof("struct mill_slice[?]")
local bytes_type = ffi.typeof("char[?]")

--- Options are checked later, by the source.
local function text_or_nil(value) return type(value) == "string" and value or nil end

--- The engine finds the form of a CSV file, but a script gives the types of its columns.
---@param given table options that say how the file is read
---@return table? types
local function guess_types(path, given)
   local names, types, bytes = names_type(COLUMNS_MAX), {}, bytes_type(HEAD_BYTES)
   local size = C.mill_file_text_head(path, text_or_nil(given.encoding), bytes, HEAD_BYTES)
   local head = ffi.string(bytes, size):gsub("^\239\187\191", "")
   if size < HEAD_BYTES then head = head .. "\n" end
   local count = 0
   for i, name in ipairs(type(given.columns) == "table" and given.columns or {}) do
      if i > COLUMNS_MAX or not text_or_nil(name) then return nil end
      names[i - 1].ptr, names[i - 1].len, count = name, #name, i
   end
   local options = ffi.new("struct mill_csv_options", {
      separator = text_or_nil(given.separator), escape = text_or_nil(given.escape),
      null = text_or_nil(given.null), column_count = count, has_header = given.header == true,
      is_multiline = given.multiline == true,
   })
   count = C.mill_csv_numbers(head, #head, options, names, COLUMNS_MAX)
   for i = 0, count - 1 do types[ffi.string(names[i].ptr, names[i].len)] = "number" end
   return next(types) and types or nil
end

--- A value as the source reads it. @param options table separator =, decimal = or nil
local function cell_of(value, options, show)
   if value == nil or value == values.null then return "" end
   if value == "" and options.is_empty_null then return '""' end
   local text = type(value) == "string" and value or show(value)
   if type(value) == "number" then text = text:gsub("%.", options.decimal or ".") end
   local separator = options.separator or ","
   local is_apart = (text .. separator):find(separator, 1, true) > #text
   if is_apart and not text:find('["\r\n]') then return text end
   return '"' .. text:gsub('"', '""') .. '"'
end

local function has_header(given) return not given.columns or given.header == true end

local function lines_of(rows, fields, given, show)
   local names, lines = given.columns or fields, {}
   local function add(cells)
      for i = 1, #names do cells[i] = cell_of(cells[i], given, show) end
      lines[#lines + 1] = table.concat(cells, given.separator or ",")
   end
   if has_header(given) then add { unpack(names) } end
   for _, row in ipairs(rows) do
      local cells = {}
      for i, name in ipairs(names) do cells[i] = row[name] end
      add(cells)
   end
   return lines
end

--- A field as the outputs write it: text that a spreadsheet would run gets an apostrophe.
---@param value any
---@param show fun(value: any): string
---@return string
local function guarded_cell(value, show)
   if value == nil or value == values.null then return "" end
   local text = type(value) == "string" and value or show(value)
   if C.mill_csv_is_formula(text, #text) then
      text = "'" .. text
   elseif text:find('^[^ ]') and not text:find('["\r\n,;\t]') and text:sub(-1) ~= " " then
      return text
   end
   return '"' .. text:gsub('"', '""') .. '"'
end

---@param heads string[]
---@param rows any[][]
---@param show fun(value: any): string
---@return string[] lines
local function table_lines(heads, rows, show)
   local lines = {}
   for i = 0, #rows do
      local cells = {}
      for j = 1, #heads do cells[j] = guarded_cell((rows[i] or heads)[j], show) end
      local line = table.concat(cells, ",")
      lines[i + 1] = line == "" and '""' or line -- readers skip a blank line
   end
   return lines
end

return {
   csv = {
      guess_types = guess_types, has_header = has_header, lines_of = lines_of,
      table_lines = table_lines,
   },
}
