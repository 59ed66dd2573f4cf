--- `tidemill definitions` prints the declarations (api/rooms.lua) for lua-language-server, in its
--- annotations (LuaCATS).
local declared = require "tidemill.tools.declared"
local editions = require "tidemill.api.editions"
local rooms = require "tidemill.api.rooms"

local M = {}

local sorted = declared.sorted

local SECRET = "string|tidemill.Secret"
local TYPES = {
   boolean = "boolean", duration = "string", duration_or_false = "string|false",
   ["function"] = "function", integer = "integer", number = "number", reader = "string|function",
   roll = "string", secret = SECRET, size = "string", string = "string", table = "table",
   url = SECRET,
}

local HEAD = [[
---@meta tidemill

--- A record, a key or a value of the script's own.
---@alias tidemill.Value any

--- A whole number and a unit, such as "5m".
---@alias tidemill.Duration string]]

-- The server takes one module name from a file. All editions have the same methods.
local ALIAS = [[
---@meta %s

--- The output of `tidemill definitions` must be in the same library.
---@type tidemill
local mill

return mill
]]

local Writer = {}
Writer.__index = Writer

---@param format string
function Writer:add(format, ...)
   self.lines[#self.lines + 1] = select("#", ...) > 0 and format:format(...) or format
end

---@param spec table of an option or a field
---@param class string? of its fields
---@return string
local function type_of(spec, class)
   if class then return spec.shape and class .. "|" .. spec.shape or class end
   if spec.forever then return TYPES[spec.type] .. '|"forever"' end
   if spec.shape or #spec == 0 then return spec.shape or TYPES[spec.type] end
   local choices = {}
   for i, choice in ipairs(spec) do choices[i] = ("%q"):format(choice) end
   return (spec.type == "set" and "(%s)[]" or "%s"):format(table.concat(choices, "|"))
end

---@param name string
---@param spec table
---@param class string? of its fields
function Writer:add_field(name, spec, class)
   local default = spec.default ~= nil and " Default: %s." or " Without it: %s."
   local value = not spec.required and declared.plain(declared.default_of(spec)) or ""
   self:add("---@field %s%s %s # %s%s", name, spec.required and "" or "?", type_of(spec, class),
      declared.plain(declared.help_of(spec)), value ~= "" and default:format(value) or "")
end

--- The last field makes the server report any name that is not a declared option.
---@param class string
---@param schema table<string, table>
function Writer:add_options(class, schema)
   for name, spec in sorted(schema) do
      if spec.fields then self:add_options(class .. "." .. name, declared.fields_of(spec)) end
   end
   self:add("")
   self:add("---@class %s", class)
   for name, spec in sorted(schema) do
      self:add_field(name, spec, spec.fields and class .. "." .. name)
      if spec.was then
         self:add("---@field %s? %s # The old name of %s.", spec.was, type_of(spec), name)
      end
   end
   self:add('---@field [string] "no such option" # A name that is not an option.')
end

--- Return all options of a method. An option of several alternatives takes the values of each.
---@param method table
---@return table<string, table>
local function schema_of(method)
   if not method.takes_one_group then return rooms.options(method.class, method.name) end
   local schema = {}
   for i, set in ipairs(declared.option_sets(method)) do
      for name, spec in pairs(set.schema) do
         local kind, other = type_of(spec), schema[name] and schema[name].shape
         if other then kind = other:find(kind, 1, true) and other or other .. "|" .. kind end
         schema[name] = i == 1 and spec or { shape = kind, fields = spec.fields,
            help = (other and schema[name].help .. " " or "") .. set.summary .. " " .. spec.help }
      end
   end
   return schema
end

---@param method table
---@param options string the type of a parameter that declares no type
---@return string[] names
function Writer:add_parameters(method, options)
   local names = {}
   for i, parameter in ipairs(method.parameters or {}) do
      local name, kind, text = unpack(parameter)
      names[i] = name:gsub("%?$", "")
      self:add("---@param %s %s%s", name, kind or options,
         text and " # " .. declared.plain(text) or "")
   end
   return names
end

---@param method table
function Writer:add_method(method)
   local schema = schema_of(method)
   local options = ("tidemill.%s.%s.options"):format(method.class, method.name)
   if next(schema) then self:add_options(options, schema) end
   for name in sorted(declared.groups_in_parameters(method)) do
      self:add_options("tidemill." .. name, rooms.group(name))
   end
   self:add("")
   self:add("--- %s", declared.plain(method.summary))
   if method.is_value then
      self:add("---@type %s", method.result)
      return self:add("%s.%s = nil", method.class, method.name)
   end
   local names = self:add_parameters(method, next(schema) and options or "table")
   -- Scripts pass a nil on, to get a dead letter. The server would warn of each such call.
   if method.result then self:add("---@return %s", (method.result:gsub("^(%a+)%?$", "%1"))) end
   self:add("function %s%s%s(%s) end", method.class, declared.is_table(method.class) and "." or ":",
      method.name, table.concat(names, ", "))
end

---@param name string
---@param class table its declaration
function Writer:add_class(name, class)
   self:add("")
   if class.summary then self:add("--- %s", declared.plain(class.summary)) end
   if name == "mill" or not declared.is_table(name) then
      self:add("---@class %s", name == "mill" and "tidemill" or "tidemill." .. name)
      for field, spec in sorted(class.fields) do self:add_field(field, spec) end
      if class.call then self:add("---@overload %s", class.call) end
      self:add("local %s = {}", name)
   else
      self:add("%s = {}", name)
   end
   for _, method in sorted(rooms.METHODS[name]) do
      if not method.is_hidden then self:add_method(method) end
   end
end

---@param edition integer? make only the file that adds its module's name
---@return string a Lua file with annotations and empty functions
function M.text(edition)
   if edition then return ALIAS:format(editions.MODULES[edition]) end
   local writer, classes = setmetatable({ lines = { HEAD } }, Writer), declared.classes()
   for name in pairs(rooms.METHODS) do classes[name] = classes[name] or {} end
   for name, class in sorted(classes) do writer:add_class(name, class) end
   writer:add("")
   writer:add("return mill")
   return table.concat(writer.lines, "\n") .. "\n"
end

return M
