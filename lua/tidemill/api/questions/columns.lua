--- Reads the columns that a question names, and makes records whose fields keep their order.
---
--- A column is named as the prompt shows it: a field, a path such as "user.age" or "tags[1]", or
--- "key", "value" and "window". Each name gets its own code, so LuaJIT compiles it for that field.
local abi = require "tidemill.abi"
local field_order = require "tidemill.values.field_order"
local null = require("tidemill.values.marks").null
local options = require "tidemill.api.options"
local records = require "tidemill.values.records"
local units = require "tidemill.api.units"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local C, is_view = abi.C, views.is_view

local M = {}

---@param v any
---@return boolean
local function has_fields(v) return is_view(v) or type(v) == "table" and not rawequal(v, null) end
M.has_fields = has_fields

---@param v any
---@return boolean
function M.is_record(v)
   return is_view(v) or has_fields(v) and (next(v) == nil or not values.list_length(v))
end

--- The parameters of a function that gets the rows of a node.
---@param node table
---@return string
local function parameters_of(node)
   return node.windowed and "k, v, w" or node.keyed and "k, v" or "v"
end

--- Compile a function that gets the rows of a node. In its body, ROW stands for its parameters.
---@param node table
---@param body string
---@param tools table<string, any> the values of the other names in the body
---@return function
function M.compile(node, body, tools)
   local names, list, row = { "null" }, { null }, parameters_of(node)
   for name, tool in pairs(tools) do names[#names + 1], list[#list + 1] = name, tool end
   local text = ("local %s = ... return function(%s) %s end"):format(table.concat(names, ", "), row,
      (body:gsub("%(ROW%)", "(" .. row .. ")")))
   return assert(loadstring(text, "=tidemill.question"))(unpack(list))
end

--- A string as Lua text, in which M.compile replaces nothing.
---@param text string
---@return string
local function quote(text) return (("%q"):format(text):gsub("%(", "\\040")) end
M.quote = quote

local FIELD = "if has_fields(x) then from, name, x = x, %s, x[%s] else x = nil end "
local ELEMENT = "if type(x) == 'table' then from, name, x = x, %s, rawget(x, %s) else x = nil end "

---@param path string
---@return string code that follows the path from x
local function follow(path)
   local code = ""
   for step in path:gsub("%[(%d+)%]", ".\0%1"):gmatch("[^.]+") do
      local index = step:match("^%z(%d+)$")
      code = code .. (index and ELEMENT or FIELD):format(index or quote(step), index or quote(step))
   end
   return code
end

---@param node table
---@param name string
---@return string code that sets x
local function find(node, name)
   local first, rest = name:match("^([^.[]*)(.*)$")
   if first == "key" and node.keyed then return "x = k " .. follow(rest) end
   if first == "window" and node.windowed then return "x = w " .. follow(rest) end
   local code = "x = v " .. FIELD:format(quote(name), quote(name))
   if rest ~= "" then code = code .. "if x == nil then x = v " .. follow(name) .. "end " end
   if first ~= "value" then return code end
   local is_whole = rest ~= "" and "x == nil" or "x == nil and not is_record(v)"
   return ("%s if %s then x, from = v, nil %s end "):format(code, is_whole, follow(rest))
end

--- Make the function that reads a column of a node's rows. It returns nil for a null. After the
--- value, it returns the record and the name from which it read the value.
---@param method string for messages
---@param node table
---@param column string|function
---@return function
function M.reader(method, node, column)
   local ending = " if rawequal(x, null) then x = nil end return x, from, name"
   if type(column) == "function" then
      return M.compile(node, "local x, from, name = (f(ROW))" .. ending, { f = column })
   elseif type(column) ~= "string" or column == "" then
      options.fail("%s: needs the name of a field, or a function, not %s", method,
         options.show(column))
   end
   return M.compile(node, "local x, from, name " .. find(node, column) .. ending,
      { has_fields = has_fields, is_record = M.is_record })
end

--- Make a function that returns a record with some columns of a row.
---@param node table
---@param names string[]
---@param readers function[] of M.reader, one for each name
---@return function
function M.record_maker(node, names, readers)
   local code = { "C.mill_buffer_clear(b)" }
   for i in ipairs(names) do
      code[i + 1] = ("order.write_name(b, names[%d]) order.write_field(b, readers[%d](ROW))")
         :format(i, i)
   end
   return M.compile(node, table.concat(code, " ") .. " return (view(order.finish(b)))", {
      C = C, b = field_order.new_buffer(), order = field_order, names = names, readers = readers,
      view = views.of_kept,
   })
end

--- The members of a record's JSON, without the braces.
---@param b ffi.cdata* a buffer to work in
---@param record any
---@return string
local function members_of(b, record)
   C.mill_buffer_clear(b)
   values.json(b, record, 1)
   return abi.ffi.string(C.mill_buffer_data(b), C.mill_buffer_size(b)):match("^%s*.%s*(.*)[]}]")
end

local OWN_NAMES = { "key", "window_start", "window_end" }

--- Make a function that returns any row as a record: the key, the window's bounds, and the fields
--- of the value. A value without fields, or with a field of these names, becomes the field "value".
---@param node table
---@return function
function M.flattener(node)
   local b, inner = field_order.new_buffer(), field_order.new_buffer()
   local function add(name, value)
      field_order.write_name(b, name)
      values.json(b, value, 2)
   end
   local function clashes(v, count)
      for _, name in ipairs(records.fields(v)) do
         for i = 1, count do
            if name == OWN_NAMES[i] then return true end
         end
      end
   end
   local function flatten(k, v, w)
      if not node.keyed and M.is_record(v) then return v end
      C.mill_buffer_clear(b)
      if node.keyed then add("key", k) end
      if w then
         add("window_start", units.format_time(w.start_ms))
         add("window_end", units.format_time(w.end_ms))
      end
      if M.is_record(v) and not clashes(v, w and 3 or 1) then
         local members = members_of(inner, v)
         if members ~= "" then C.mill_json_raw(b, "," .. members, #members + 1) end
      else
         add("value", v)
      end
      return (views.of_kept(field_order.finish(b)))
   end
   return M.compile(node, node.keyed and "return (f(ROW))" or "return (f(nil, v))", { f = flatten })
end

return M
