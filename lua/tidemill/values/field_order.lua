--- Remembers the order of a record's fields for a table that was made of it. Only the prompt does
--- this, for the rows of collect() and first().
local abi = require "tidemill.abi"
local marks = require "tidemill.values.marks"
local spelling = require "tidemill.values.spelling"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C

local M = {}

local RECORD_MAX = 16 * 2 ^ 20 -- LIMIT_RECORD_BYTES_MAX

local texts = setmetatable({}, { __mode = "k" }) -- the JSON that each table was made of

---@param t table
---@param original any a view, or a list that may contain views
local function remember(t, original)
   if views.is_view(original) then texts[t] = ffi.string(views.text_of(original)) end
   for name, inner in next, t do
      if type(inner) == "table" and inner ~= marks.null then remember(inner, original[name]) end
   end
end

--- Make a table of a record's JSON. A null becomes mill.null.
---@param text string
---@return table
function M.to_table(text)
   local view = views.of_string(text)
   local t = views.to_table(view, marks.null)
   remember(t, view)
   return t
end

--- The names of a table's fields in their original order.
---@param t any
---@return string[]? names nil if the order is unknown, or if fields were added since
function M.names(t)
   if not texts[t] then return nil end
   local names, is_listed = {}, {}
   for _, name in ipairs(views.fields(views.of_string(texts[t]))) do
      if rawget(t, name) ~= nil and not is_listed[name] then names[#names + 1] = name end
      is_listed[name] = true
   end
   for name in next, t do
      if not is_listed[name] then return nil end
   end
   return names
end

--- Append the value of a field as JSON. A number keeps the text that it has in its record.
---@param b ffi.cdata* struct buffer *
---@param value any
---@param record any the table or view from which the value was just read, or nil
---@param name any
function M.write_field(b, value, record, name)
   local text
   if type(value) == "number" and views.is_view(record) then
      text = views.spelling(record, name)
   elseif type(value) == "number" and type(record) == "table" then
      local all = spelling.texts_of(record)
      text = all and tonumber(all[name] or "") == value and all[name]
   end
   if text then C.mill_json_raw(b, text, #text) else values.json(b, value, 2) end
end

---@return ffi.cdata* buffer for the JSON of one record
function M.new_buffer() return abi.new_buffer(RECORD_MAX) end

--- Append the name of an object's next member to a buffer, which is empty before the first one.
---@param b ffi.cdata*
---@param name string
function M.write_name(b, name)
   C.mill_json_raw(b, C.mill_buffer_size(b) == 0 and "{" or ",", 1)
   C.mill_json_string(b, name, #name)
   C.mill_json_raw(b, ":", 1)
end

--- Close the object in a buffer, and return its text.
---@param b ffi.cdata*
---@return string
function M.finish(b)
   if C.mill_buffer_size(b) == 0 then return "{}" end
   C.mill_json_raw(b, "}", 1)
   if C.mill_buffer_failed(b) then error("the row is larger than 16 MiB", 0) end
   return (ffi.string(C.mill_buffer_data(b), C.mill_buffer_size(b)))
end

local DEPTH_MAX = 32 -- LIMIT_VALUE_DEPTH_MAX

--- Return a view of a table whose order is known, and any other value unchanged.
---@param t any
---@param depth integer?
---@return any
function M.to_view(t, depth)
   depth = depth or 1
   if type(t) ~= "table" or depth >= DEPTH_MAX then return t end
   local names = M.names(t)
   if not names then
      if depth == 1 or not rawget(t, 1) then return t end
      local list = setmetatable({}, getmetatable(t))
      for i, element in next, t do list[i] = M.to_view(element, depth + 1) end
      return list
   end
   local b = M.new_buffer()
   for _, name in ipairs(names) do
      M.write_name(b, name)
      M.write_field(b, M.to_view(t[name], depth + 1), t, name)
   end
   return views.of_string(M.finish(b))
end

return M
