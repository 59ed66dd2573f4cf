--- The declarations (api/rooms.lua) as people read them: what help, the editor's definitions and
--- the generated pages share.
local collections = require "tidemill.values.collections"
local rooms = require "tidemill.api.rooms"
local units = require "tidemill.api.units"

local M = {}

--- Iterate over a table with names for keys, in their order.
---@param map table<string, any>?
---@return fun(): string?, any
function M.sorted(map)
   local names, i = collections.sorted_keys(map or {}), 0
   return function()
      i = i + 1
      return names[i], map and map[names[i]]
   end
end

--- Text without the marks of Markdown, on one line.
---@param text string
---@return string
function M.plain(text)
   return (text:gsub("%[([^%]]*)%]%([^)]*%)", "%1"):gsub("`", ""):gsub("%*%*", ""):gsub("%s+", " "))
end

--- Whether a class is a table of functions, such as "mill.json", and not that of objects.
---@param class string
---@return boolean
function M.is_table(class) return class:find("^%l") ~= nil end

--- The methods that scripts may call, by name and then by class, those of streams first.
---@return table[]
function M.methods()
   local list = {}
   for _, methods in pairs(rooms.METHODS) do
      for _, method in pairs(methods) do
         if not method.is_hidden then list[#list + 1] = method end
      end
   end
   table.sort(list, function(a, b)
      if a.name ~= b.name then return a.name < b.name end
      if (a.class == "Stream") ~= (b.class == "Stream") then return a.class == "Stream" end
      return a.class < b.class
   end)
   return list
end

--- The classes with the fields that all rooms give them, by name.
---@return table<string, table>
function M.classes()
   local classes = {}
   for _, room in ipairs(rooms.ALL) do
      for name, own in pairs(room.classes or {}) do
         local class = classes[name] or { fields = {} }
         classes[name] = class
         for _, key in ipairs { "summary", "page", "call" } do
            class[key] = class[key] or own[key]
         end
         for field, spec in pairs(own.fields or {}) do
            class.fields[field] = class.fields[field] or spec
         end
      end
   end
   return classes
end

--- Whether an operator's label, such as "tumbling_count at a.lua:3", is that of windows in event
--- time. A room lists the first words of such labels in `code = { window_kinds = ... }`.
---@param label string
---@return boolean
function M.is_window(label)
   for _, kinds in ipairs(rooms.code "window_kinds") do
      if kinds[label:match("^%l+")] then return true end
   end
   return false
end

local VARIABLES = { Test = "t" }

--- "stream:map", "mill.job".
---@param method table
---@return string
function M.full_name(method)
   if M.is_table(method.class) then return method.class .. "." .. method.name end
   return (VARIABLES[method.class] or method.class:lower()) .. ":" .. method.name
end

--- "stream:top(n, [f])".
---@param method table
---@return string
function M.signature(method)
   if method.is_value then return M.full_name(method) end
   local names = {}
   for i, parameter in ipairs(method.parameters or {}) do
      names[i] = parameter[1]:gsub("^(.*)%?$", "[%1]")
   end
   return ("%s(%s)"):format(M.full_name(method), table.concat(names, ", "))
end

--- The groups that a parameter of a method has as its type, by name.
---@param method table
---@return table<string, table>
function M.groups_in_parameters(method)
   local groups = {}
   for _, parameter in ipairs(method.parameters or {}) do
      for name in (parameter[2] or ""):gmatch("tidemill%.([%l_]+)") do
         groups[name] = rooms.GROUPS[name]
      end
   end
   return groups
end

--- The class of the object that a method returns; nil if the result has no methods.
---@param method table
---@return string?
function M.class_of_result(method)
   local class = (method.result or ""):match("^tidemill%.(%a+)$")
   return rooms.METHODS[class] and class
end

--- The fields of the table that a method takes as a parameter: its options, or those of a class.
---@param method table
---@param parameter table
---@return table<string, table>?
local function fields_of_parameter(method, parameter)
   if not parameter[2] then return rooms.options(method.class, method.name) end
   local class = M.classes()[parameter[2]:match("^tidemill%.(%a+)$")]
   return class and class.fields
end

--- The sorted names that a table may have as a method's argument at a position. A parameter comes
--- earlier than declared only if one before it has `can_be_skipped`.
---@param method table
---@param position integer from 1
---@return string[]
function M.option_names(method, position)
   local names, skipped = {}, 0
   for i, parameter in ipairs(method.parameters or {}) do
      if position >= i - skipped and position <= i then
         for name in M.sorted(fields_of_parameter(method, parameter)) do
            names[#names + 1] = name
         end
      end
      if parameter.can_be_skipped then skipped = skipped + 1 end
   end
   table.sort(names)
   return names
end

--- The options of a method in sets: its own, and then those of each group.
---@param method table
---@return { schema: table<string, table>, summary: string?, page: string }[]
function M.option_sets(method)
   local sets, all = {}, rooms.options(method.class, method.name)
   local left = rooms.options(method.class, method.name)
   local function add(owner, summary)
      local schema = {}
      for name in pairs(owner.options or {}) do
         schema[name], left[name] = left[name] and all[name], nil
      end
      sets[#sets + 1] = { schema = schema, summary = summary, page = owner.page }
      for _, name in ipairs(owner.groups or {}) do
         local group = rooms.GROUPS[name]
         if group and method.takes_one_group then
            sets[#sets + 1] = {
               schema = rooms.group(name), summary = group.summary, page = group.page,
            }
         elseif group then
            add(group, group.summary)
         end
      end
   end
   add(method)
   return sets
end

--- Return the fields of an option that is a table of options; nil for other options.
---@param spec table
---@return table<string, table>?
function M.fields_of(spec)
   return type(spec.fields) == "string" and rooms.group(spec.fields) or spec.fields
end

---@param value any
---@return string
local function literal(value)
   if type(value) == "table" then return "{}" end
   if type(value) == "string" then return ("%q"):format(value) end
   return (value % 1 == 0 and "%.16g" or "%.15g"):format(value)
end

--- What applies in v2 without an option, in Markdown; "" if there is nothing to say.
---@param spec table
---@return string
function M.default_of(spec)
   if spec.required then return "required" end
   spec = spec.v2 or spec
   if spec.otherwise or spec.default == nil then return spec.otherwise or "" end
   local is_flag = type(spec.default) == "boolean"
   return ("`%s`"):format(is_flag and tostring(spec.default) or literal(spec.default))
end

local SHOW_BOUND = {
   duration = units.format_duration, duration_or_false = units.format_duration,
   size = units.format_size, integer = literal, number = literal,
}
local WORDS = {
   duration_or_false = "duration or `false`", reader = "function or field",
   roll = "duration or size", secret = "string or secret", url = "URL",
}

--- A short form of the editor's type: "string or table" for `string|table<string, string>`.
---@param spec table
---@return string
local function words_for(spec)
   local shape = (spec.shape or ""):gsub("%b()", ""):gsub("%b<>", ""):gsub("%b{}", "table")
   local words, seen = {}, {}
   for member in (shape .. (spec.fields and "|table" or "")):gmatch("[^|]+") do
      local word = member:find("%[%]$") and "list" or member:find("^fun") and "function"
         or member:find('^["%d]') and "`" .. member .. "`" or member:match("(%a+)%A*$"):lower()
      if not seen[word] then words[#words + 1], seen[word] = word, true end
   end
   return table.concat(words, " or ")
end

---@param spec table
---@return string
local function range_of(spec)
   local show = SHOW_BOUND[spec.type]
   if not show then return "" end
   if spec.min and spec.max then return (", %s to %s"):format(show(spec.min), show(spec.max)) end
   if spec.max then return ", at most " .. show(spec.max) end
   return (spec.min or 0) > 1 and ", at least " .. show(spec.min) or ""
end

--- The type and range of an option, in Markdown.
---@param spec table
---@return string
function M.allowed(spec)
   local choices = {}
   for i, choice in ipairs(spec) do choices[i] = ("`%s`"):format(literal(choice)) end
   if #choices > 0 then
      return (spec.type == "set" and "a list of " or "") .. table.concat(choices, ", ")
   elseif spec.type == "any" then
      return words_for(spec)
   end
   return (WORDS[spec.type] or spec.type) .. range_of(spec)
      .. (spec.forever and ', or `"forever"`' or "")
end

--- Return an option's help, with what a reload does to the option, in Markdown.
---@param spec table
---@return string
function M.help_of(spec)
   local help = spec.help:find("[.!?]$") and spec.help or spec.help .. "."
   if type(spec.fixed) ~= "string" then
      return spec.fixed and help .. " A reload must not change it." or help
   end
   return ("%s **In a reload:** %s"):format(help, spec.fixed:gsub("%.?$", ".", 1))
end

return M
