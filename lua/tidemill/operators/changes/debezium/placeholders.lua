--- The placeholders of values that an update has left unchanged (changes/debezium/placeholders.h).
--- One of the user's own is replaced with Debezium's default, so later steps know only that.
local abi = require "tidemill.abi"
local codings = require "tidemill.api.text.codings"
local doubts = require "tidemill.api.doubts"
local events = require "tidemill.operators.changes.debezium.events"
local options = require "tidemill.api.options"
local records = require "tidemill.values.records"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C
local has_fields, is_there, text_of = events.has_fields, events.is_there, events.text_of

ffi.cdef [[
bool mill_placeholders_clear(struct buffer *into, const char *row, size_t size);
bool mill_placeholders_rename(struct buffer *into, const char *row, size_t size, const char *forms);
bool mill_placeholders_uuid(struct buffer *into, const char *text, size_t size);
]]

local M = {}

M.DEFAULT = "__debezium_unavailable_value"

local ROW_BYTES_MAX = 16 * 2 ^ 20
local FOUND_BYTES_MAX = 128
local FOUND = "debezium: the JSON column %q has the text %q, which can only be the connector's "
   .. "placeholder for an unchanged value. This row keeps its values, but in other rows the text "
   .. "cannot be told from data. Write placeholder = %q"

local made = abi.new_buffer(ROW_BYTES_MAX)

---@return string
local function made_text() return ffi.string(C.mill_buffer_data(made), C.mill_buffer_size(made)) end

--- The JSON of a placeholder for each type of column, one on each line.
---@param given string as in unavailable.value.placeholder
---@return string forms
function M.forms_of(given)
   local text = given:sub(1, 4) == "hex:" and codings.hex.decode(given:sub(5)) or given
   if text == "" then options.fail("debezium: placeholder must not be empty") end
   if not C.mill_placeholders_uuid(made, text, #text) then
      options.fail("debezium: placeholder: %s", made_text())
   end
   local uuid, bytes = made_text(), {}
   for i = 1, #text do bytes[i] = (text:byte(i) + 128) % 256 - 128 end
   local quoted, base64 = records.json.encode(text), '"' .. codings.base64.encode(text) .. '"'
   local map = ("{%s:%s}"):format(quoted, quoted)
   return table.concat({ quoted, base64, "[" .. quoted .. "]", "[" .. base64 .. "]",
      '["' .. uuid .. '"]', "[" .. table.concat(bytes, ",") .. "]", map, records.json.encode(map),
      "" }, "\n")
end

--- An event with the default placeholder in place of another.
---@param event table
---@param forms string
---@return table event
local function rename(event, forms)
   local text, size = text_of(event.after)
   C.mill_buffer_clear(made)
   if not C.mill_placeholders_rename(made, text, size, forms) then return event end
   if C.mill_buffer_failed(made) then error("the row is larger than 16 MiB", 0) end
   return { op = event.op, source = event.source, before = event.before,
      after = views.of_kept(made_text()) }
end

--- Makes a function like events.of, which puts the default placeholder in place of the user's own.
---@param forms string
---@return fun(message: any): table?
function M.renamer(forms)
   return function(message)
      local event = events.of(message)
      if not (event and has_fields(event.after)) then return event end
      return (rename(event, forms))
   end
end

--- PostgreSQL stores only valid JSON, so another text in such a column is the placeholder.
---@param event table
---@param column string of JSON, whose value is not
---@return table? event with the default placeholder; nil if the text cannot be one
function M.rename_found(event, column)
   local text, source = event.after[column], event.source
   local is_changed = event.op ~= "r" and has_fields(source) and source.connector == "postgresql"
   if not is_changed or type(text) ~= "string" or #text > FOUND_BYTES_MAX then return nil end
   if text:find('^%s*[%[{"%d%-]') then return nil end -- the server may accept more JSON than we do
   doubts.say("found placeholder " .. text, FOUND:format(column, text, text))
   return (rename(event, M.forms_of("hex:" .. codings.hex.encode(text))))
end

--- A row with null in place of its placeholders; nil if it has none.
---@param row table
---@return table? row
function M.cleared(row)
   C.mill_buffer_clear(made)
   if not C.mill_placeholders_clear(made, text_of(row)) then return nil end
   return (views.of_kept(made_text()))
end

--- The columns that have a placeholder; nil if there are none.
---@param row table
---@return string[]? names
---@return table? cleared
function M.columns_of(row)
   local cleared, names = M.cleared(row), {}
   if not cleared then return nil end
   for _, name in ipairs(records.fields(row)) do
      if is_there(row[name]) and not is_there(cleared[name]) then names[#names + 1] = name end
   end
   return names, cleared
end

return M
