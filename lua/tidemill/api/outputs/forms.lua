--- CSV, Parquet, compress and partition_by. Workers write such rows as JSON or text too, and the
--- engine converts them when it publishes them: engine/pipeline/output/forms.
local abi = require "tidemill.abi"
local encoders = require "tidemill.api.outputs.encoders"
local format_kinds = require "tidemill.api.format_kinds"
local local_times = require "tidemill.api.outputs.forms.local_times"
local options = require "tidemill.api.options"
local partitions = require "tidemill.api.outputs.forms.partitions"
local table_format = require "tidemill.api.table_format"
local target_keys = require "tidemill.api.outputs.target_keys"

local ffi, C = abi.ffi, abi.C

local M = {}

local EXTENSIONS = { json = "json", text = "txt" } -- of the formats without columns
local PACKED = { gzip = ".gz", zstd = ".zst" }

---@alias RowWriter fun(b: ffi.cdata*, v: any, k: any, first: number?, last: number?, filled: any)

---@param write RowWriter
---@param check fun(bytes: ffi.cdata*, size: integer)
---@return RowWriter
local function with_check(write, check)
   return function(b, v, k, first, last, filled)
      local from = C.mill_buffer_size(b)
      write(b, v, k, first, last, filled)
      if not C.mill_buffer_failed(b) then
         check(C.mill_buffer_data(b) + from, C.mill_buffer_size(b) - from)
      end
   end
end

--- Put the folder before each further line of a text.
---@param value any
---@param b ffi.cdata* ends with the folder
---@param from integer where that begins
---@return any
local function repeat_folder(value, b, from)
   if type(value) ~= "string" or not value:find("\n", 1, true) then return value end
   local folder = ffi.string(C.mill_buffer_data(b) + from, C.mill_buffer_size(b) - from)
   return (value:gsub("\n", { ["\n"] = "\n" .. folder }))
end

---@param write RowWriter
---@param write_folder RowWriter
---@param is_text boolean
---@return RowWriter
local function with_folder(write, write_folder, is_text)
   return function(b, v, k, first, last, filled)
      local from = C.mill_buffer_size(b)
      write_folder(b, v, k, first, last, filled)
      C.mill_json_raw(b, "\t", 1)
      if is_text then v, k = repeat_folder(v, b, from), repeat_folder(k, b, from) end
      write(b, v, k, first, last, filled)
   end
end

--- A withdrawal goes into the folder of the last row, but is a null.
---@param write RowWriter
---@return RowWriter
local function without_value(write)
   return function(b, _, k, first, last) write(b, nil, k, first, last) end
end

---@param node table
---@param by Partitions?
---@param tools table see compile/row_writers.lua
---@return RowWriter
local function make_writer(node, by, tools)
   local write = node.local_zone and local_times.pair_writer(node.local_zone, node.file_format)
      or tools[tools.keyed and node.format .. "_pair" or node.format]
   local check = node.settings.schema and table_format.make_check(node.settings.schema)
   if check then write = with_check(write, check) end
   if tools.deletes then write = without_value(write) end
   return by and with_folder(write, partitions.writer(by, tools), node.format == "text") or write
end

---@param checked table the options
---@param encoder tidemill.Encoder?
---@return string
local function extension_of(checked, encoder)
   local own_compression = (format_kinds.TABLES[checked.format] or {}).own_compression
   if own_compression and checked.compress == "gzip" then
      options.fail("to_files: %s; remove the option compress", own_compression)
   end
   local extension = encoder and encoder.extension or EXTENSIONS[checked.format] or checked.format
   return own_compression and extension or extension .. (PACKED[checked.compress] or "")
end

---@param what string
---@param format string
---@return boolean
local function has_columns(what, format)
   if not EXTENSIONS[format] and not format_kinds.TABLES[format] then
      options.fail("%s: this build has no format %s", what, options.show(format))
   end
   return not EXTENSIONS[format]
end

---@param by Partitions?
---@param name string
---@return boolean
local function names_folder(by, name)
   for _, field in ipairs(by and by.fields or {}) do
      if field == name then return true end
   end
   return false
end

--- Whether a folder or a column gets a bound of the window as a time.
---@param checked table
---@param by Partitions?
---@param is_table boolean
---@return boolean
local function shows_bounds(checked, by, is_table)
   for _, name in ipairs { "window_start", "window_end" } do
      local kind = is_table and table_format.type_of(checked, name)
      if names_folder(by, name) or kind == nil or kind == "time" then return true end
   end
   return false
end

--- The rest of M.apply for a binary format, whose rows are lines of base64 (encoders.lua).
---@param what string
---@param node table
---@param by Partitions?
---@return table node
local function apply_encoder(what, node, by)
   node.format, node.settings.is_base64, node.row_readers = "text", true, partitions.readers(by)
   function node.target_of() return target_keys.appending(by) end
   function node.make_writer(tools)
      local write = encoders.line_writer(node.encoder, tools.scratch)
      return by and with_folder(write, partitions.writer(by, tools), false) or write
   end
   function node.follow(input)
      if input.keyed then
         options.fail("%s: %s has no place for the key of a pair; make records with map", what,
            node.encoder.name)
      end
   end
   return node
end

--- Whether the options change the rows of a format without columns.
---@param node table
---@param checked table
---@param by Partitions?
---@return any
local function is_converted(node, checked, by) return node.encoder or checked.compress or by end

---@param node table
---@param checked table
---@param by Partitions?
---@param rows table as for table_format.text
local function add_columns(node, checked, by, rows)
   node.settings.schema = table_format.text(checked, rows)
   node.columns = {
      key = checked.key and table_format.key_columns(checked), value = checked.value,
      way_to_number = checked.columns and "columns" or "types",
      type_of = function(name)
         return not names_folder(by, name) and table_format.type_of(checked, name)
      end,
      set_times = function(names)
         rows.times = names
         node.settings.schema = table_format.text(checked, rows)
      end,
   }
end

--- The folders in which an output looks for its old files.
---@param checked table its options
---@param by table? its partitions
---@return string?
local function levels_to_expire(checked, by)
   return (checked.keep or checked.keep_max) and by and partitions.levels_of(by)
end

--- Add to an output's description what its options need. Plain rows need nothing.
---@param what string the method
---@param node table see outputs.lua
---@param checked table its options
---@param always boolean its target takes only converted rows
---@return table node
function M.apply(what, node, checked, always)
   local is_table = not node.encoder and has_columns(what, checked.format)
   table_format.check(what, checked)
   local by = partitions.check(checked.partition_by, table_format.key_columns(checked), node.target)
   if not (always or is_table or is_converted(node, checked, by)) then return node end
   local settings = node.settings or {}
   settings.extension, settings.partitions = extension_of(checked, node.encoder), by and by.text
   settings.partition_levels = levels_to_expire(checked, by)
   node.settings, node.detail = settings, checked.format
   if node.encoder then return (apply_encoder(what, node, by)) end
   if is_table then
      node.format, settings.keeps_columns = "json", what == "to_files"
      node.needs_pairs = checked.key and "the option key"
   end
   local function make(tools) return make_writer(node, by, tools) end
   function node.follow(input)
      local of_folders, zone, is_new = local_times.choose(what, input, checked.local_times,
         shows_bounds(checked, by, is_table), checked.format)
      if by then by.zone = of_folders end
      local is_local = {}
      if shows_bounds(checked, by, false) then is_local.folders = of_folders ~= nil end
      if shows_bounds(checked, nil, is_table) then is_local.columns = zone ~= nil end
      if what == "to_files" then local_times.guard(node, input, is_local, is_new) end
      if not is_table then return end
      if zone then
         node.local_zone, node.file_format, node.make_writer = zone, checked.format, make
      end
      add_columns(node, checked, by, {
         keyed = input.keyed, windowed = input.windowed, has_local_times = zone,
         leave_out = by and by.fields or {},
      })
   end
   if by or checked.columns then
      node.make_writer, node.row_readers = make, partitions.readers(by)
      node.target_of = function() return target_keys.appending(by) end
   end
   return node
end

return M
