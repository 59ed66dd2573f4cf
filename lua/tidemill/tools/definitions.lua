--- `tidemill definitions` prints the API for lua-language-server, in its annotations (LuaCATS). The
--- names come from the API itself, the texts from the reference (tools/manual.lua).
local api = require "tidemill"
local job_module = require "tidemill.api.job"
local utf8 = require("tidemill.api.text").utf8
local public_names = require("tidemill.tools.completion").public_names

local M = {}

local STREAM = "tidemill.Stream"
local BROKERS = { -- a page, and its two sections with the method's options
   kafka = { "kafka.md", "Reading", "Avro" }, to_kafka = { "kafka.md", "Writing", "Avro" },
   mqtt = { "mqtt.md", "Reading", "Connecting" }, to_mqtt = { "mqtt.md", "Writing", "Connecting" },
}
local USES_S3 = { file_stream = true, text_file_stream = true, to_files = true }
local ORIGIN = "{ source: string, offset: integer, file?: string, line?: integer, "
   .. "client?: integer, batch?: integer, topic?: string, partition?: integer, key?: string, "
   .. "timestamp?: integer, headers?: table<string, string>, query?: table<string, string>, "
   .. "subject?: string, qos?: integer, retained?: boolean, properties?: table<string, string>, "
   .. "content_type?: string, response_topic?: string, correlation_data?: string }"

-- Types of parameters by their names, and arguments with which a call comes to check its options.
local FUNCTION = "function|tidemill.Native"
local TYPES = {
   f = { FUNCTION, print }, field_or_f = { "string|function", "x" }, n = { "integer", 1 },
   title = { "string", "x" },
   name = { "string", "x" }, dir = { "string", "s3://bucket" }, folder = { "string", "x" },
   path = { "string", "x" }, prefix = { "string", "x" }, suffix = { "string", "x" },
   url = { "string", "http://127.0.0.1:1" }, host = { "string", "x" },
   port = { "integer|string", 1 },
   size = { "string", "1m" }, slide = { "string", "1m" }, gap = { "string", "1m" },
   steps = { "table[]", { { "x", print } } },
   duration = { "string", "1m" }, batches = { "any[][]", {} }, stream = { STREAM },
   functions = { "table<string, function>", { init = print, add = print, merge = print } },
   event = { "string", "stopped" }, s = { "string", "x" }, text = { "string", "x" },
   pattern = { "string", "x" }, networks = { "string|string[]", "::1" },
   with = { "string|function", "x" }, ms = { "number", 0 }, format = { "string", "%F" },
}
local FUNCTIONS = {
   for_each_batch = "fun(rows: tidemill.Rows, time: number, epoch: integer)",
   transform = "fun(rows: tidemill.Rows, time: number, epoch: integer): tidemill.Rows|any[]",
   map_with_state = "fun(key: any, value: any, state: tidemill.State): any, any",
   map_partitions = "fun(next_row: (fun(): any, any, any), emit: fun(...))",
   on = "fun(info: table)", test = "fun(t: tidemill.Test)",
}
local OPTIONAL = {
   default = true, duration = true, options = true, output = true, separator = true, suffix = true,
   version = true, ["print n"] = true, ["replace n"] = true, ["query all"] = true,
   ["len i"] = true, ["len j"] = true, ["codepoint i"] = true, ["codepoint j"] = true,
   ["offset i"] = true, ["format_time format"] = true,
}

-- operators.md lists all operators, and these pages continue it.
local CONTINUES = {
   ["whole-batches.md"] = "operators.md", ["batch-windows.md"] = "operators.md",
   ["state.md"] = "operators.md", ["costs.md"] = "operators.md",
   ["patterns.md"] = "operators.md",
   ["late-records.md"] = "event-time.md", ["window-results.md"] = "event-time.md",
}

-- Methods whose options have a page to themselves.
local OWN_PAGES = { alert = "alerts.md", lookup = "lookups.md" }

local function page_of(entry)
   return CONTINUES[entry.page] or entry.page
end

--- What the reference says of a name: the first text that is about it in a class.
local function find_text(topics, name, is_about)
   for _, entry in ipairs(topics[name] or {}) do
      if is_about(entry) then return entry end
   end
end

--- What it says of an option: in the section or on the page of its method, or else on the page for
--- all of the class.
local function find_option(topics, name, method, page, other_page)
   local function find(wanted, section)
      return find_text(topics, name, function(e)
         return page_of(e) == wanted and (not section or e.section == section)
            and (e.code == name or e.code:find("^" .. name .. " =") ~= nil)
      end)
   end
   if OWN_PAGES[method] then return (find(OWN_PAGES[method]) or {}).text or "" end
   local function find_on(wanted) return find(wanted, method) or find(wanted) end
   local function find_of_s3()
      return USES_S3[method] and find(name == "poll" and "s3-input.md" or "s3.md")
   end
   local own = BROKERS[method]
   local entry = own and (find(own[1], own[2]) or find(own[1], own[3]))
      or find_of_s3() or find_on(page) or find_on(other_page) or find("backlogs.md")
   return entry and entry.text or ""
end

--- The parameters of a method: as the function has them, or as the reference writes them if the
--- function is the same for all methods of its kind.
local function parameters_of(f, code)
   local list, info = {}, f and debug.getinfo(f, "u")
   if info and not (info.isvararg and code:find("[({]")) then
      for i = 1, info.nparams do
         local name = debug.getlocal(f, i)
         if name ~= "self" then list[#list + 1] = name == "given" and "options" or name end
      end
      if info.isvararg then list[#list + 1] = "..." end
      return list
   end
   local text = (code:match("[({].*$") or ""):gsub("{.*}", "options"):gsub("[()]", "")
   for name in text:gmatch("[%w_.]+") do list[#list + 1] = name end
   return list
end

--- The names of a method's options: it tells them when it gets an unknown one.
---@param objects table list of lists: what comes before the parameters; the first that works counts
local function options_of(f, objects, parameters)
   local names = {}
   if parameters[#parameters] ~= "options" then return names end
   for _, object in ipairs(objects) do
      local arguments = { unpack(object) }
      for _, name in ipairs(parameters) do
         arguments[#arguments + 1] = name == "options" and { ["?"] = 1 } or (TYPES[name] or {})[2]
      end
      local _, message = pcall(f, unpack(arguments))
      for name in (tostring(message):match("known are: (.*)$") or ""):gmatch("[%w_]+") do
         names[#names + 1] = name
      end
      if #names > 0 then break end
   end
   return names
end

local Writer = {}
Writer.__index = Writer

function Writer:add(format, ...)
   self.lines[#self.lines + 1] = select("#", ...) > 0 and format:format(...) or format
end

--- Write the options of a method as a class, so that their names are completed.
function Writer:add_options(class, name, names, page)
   self:add("")
   self:add("---@class %s.%s.options", class.name, name)
   local other_page = class.options_pages[name] or class.options_pages[1]
   for _, option in ipairs(names) do
      self:add("---@field %s? any %s", option,
         find_option(self.topics, option, name, page, other_page))
   end
end

--- A text with the full name of a function of mill comes first.
function Writer:find_text(class, name)
   local full_name = "^" .. class.variable .. "%." .. name .. "%f[^%w_]"
   return find_text(self.topics, name, function(e) return e.code:find(full_name) ~= nil end)
      or find_text(self.topics, name, class.is_about)
end

local function type_of(class, method, name, has_options)
   if name == "f" and FUNCTIONS[method] then return FUNCTIONS[method] end
   if name ~= "options" then return (TYPES[name] or { "any" })[1] end
   return has_options and ("%s.%s.options"):format(class.name, method) or "table"
end

function Writer:add_parameter(class, method, name, has_options)
   local is_optional = OPTIONAL[name] or OPTIONAL[method .. " " .. name]
      or name == "f" and class.has_optional_f and method ~= "reduce"
   self:add("---@param %s%s %s", name, is_optional and "?" or "",
      type_of(class, method, name, has_options))
end

--- @param f function|true  true where only the reference knows the parameters
function Writer:add_method(class, name, f)
   local entry = self:find_text(class, name)
   if not entry then return end -- for the API alone
   f = type(f) == "function" and f or nil
   local parameters = parameters_of(f, entry.code)
   local options = f and options_of(f, class.objects, parameters) or {}
   if #options > 0 then self:add_options(class, name, options, page_of(entry)) end
   self:add("")
   self:add("--- %s", entry.text)
   for _, parameter in ipairs(parameters) do
      self:add_parameter(class, name, parameter, #options > 0)
   end
   local gives = class.gives[name]
   if gives == nil then gives = class.gives[1] end
   if gives then self:add("---@return %s", gives) end
   self:add("function %s%s%s(%s) end", class.variable, class.dot or ":", name,
      table.concat(parameters, ", "))
end

--- Functions in a table of their own, such as mill.json.
function Writer:add_table(path, functions)
   self:add("")
   self:add("%s = {}", path)
   for _, name in ipairs(public_names(functions)) do
      if type(functions[name]) == "function" then
         local parameters = parameters_of(functions[name], "")
         for _, parameter in ipairs(parameters) do self:add_parameter({}, name, parameter) end
         self:add("---@return any ...")
         self:add("function %s.%s(%s) end", path, name, table.concat(parameters, ", "))
      else
         self:add("%s.%s = %q", path, name, "")
      end
   end
end

function Writer:add_class(class)
   self:add("")
   self:add("---@class %s", class.name)
   for _, name in ipairs(public_names(class.fields or {})) do
      self:add("---@field %s any %s", name, class.fields[name])
   end
   self:add("local %s = {}", class.variable)
   for _, name in ipairs(public_names(class.methods)) do
      local value = class.methods[name]
      if type(value) == "table" and getmetatable(value) == nil then
         self:add_table(class.variable .. "." .. name, value)
      elseif type(value) == "function" or value == true then
         self:add_method(class, name, value)
      else
         local entry = self:find_text(class, name)
         self:add("")
         self:add("--- %s", entry and entry.text or "")
         self:add("---@type %s", name == "null" and "any" or "tidemill.Native")
         self:add("%s.%s = nil", class.variable, name)
      end
   end
end

--- The methods and fields of an object that only functions of the script get, as the reference has
--- them.
local function members_in(topics, prefix)
   local methods, fields = {}, {}
   for name, topic in pairs(topics) do
      for _, entry in ipairs(topic) do
         if entry.code:find("^" .. prefix .. ":" .. name .. "%(") then methods[name] = true end
         if entry.code == prefix .. "." .. name then fields[name] = entry.text end
      end
   end
   return methods, fields
end

local function starts_with(prefix)
   return function(entry) return entry.code:find(prefix) ~= nil end
end

--- Whether a text is about a function of mill, and not about a method of the same name.
local function is_of_mill(entry)
   return entry.code:find("^mill%.") ~= nil or entry.page == "formats.md"
      or entry.page == "mill.md" and not entry.code:find("(", 1, true)
end

local PAGES_OF_STREAM = { ["event-time.md"] = true, ["operators.md"] = true, ["outputs.md"] = true }

local function is_of_stream(entry)
   return PAGES_OF_STREAM[page_of(entry)] and not entry.code:find("^%l+[:.]")
end

local function is_of_job(entry)
   return entry.page == "sources.md" or entry.code:find("^job:") ~= nil
end

--- The classes of the API. Calls of their methods begin with one of `objects`.
local function classes_of(topics)
   local mill = api.make { args = {}, asked = {}, tables = {}, on_job = function() end }
   local job = job_module.new("definitions")
   local values = job:queue_stream({})
   local stream = values:event_time(print):map_to_pair(print)
   local windows = stream:tumbling("1m")
   local classes = {
      { name = "tidemill.Windows", variable = "Windows", objects = { { windows } },
         methods = getmetatable(windows), gives = { STREAM }, has_optional_f = true,
         is_about = starts_with("^:"), options_pages = { "operators.md" } },
      { name = STREAM, variable = "Stream", objects = { { stream }, { values } },
         methods = getmetatable(stream), is_about = is_of_stream,
         options_pages = { to_redis = "databases.md", to_http = "network.md",
            to_dashboard = "dashboard.md", to_metrics = "dashboard.md",
            to_postgres = "databases.md", to_sqlite = "databases.md" },
         gives = { STREAM, tumbling = "tidemill.Windows", sliding = "tidemill.Windows",
            session = "tidemill.Windows" } },
      { name = "tidemill.Job", variable = "Job", objects = { { job } },
         methods = getmetatable(job), is_about = is_of_job, options_pages = { "formats.md" },
         gives = { STREAM, on = false, test = false } },
   }
   for prefix, variable in pairs { rows = "Rows", state = "State", t = "Test" } do
      local methods, fields = members_in(topics, prefix)
      classes[#classes + 1] = { name = "tidemill." .. variable, variable = variable,
         gives = { prefix ~= "t" and "any", each = "fun(): any, any, any" },
         methods = methods, fields = fields, is_about = starts_with("^" .. prefix .. ":") }
   end
   for prefix, variable in pairs { regex = "Regex", network = "Network" } do
      classes[#classes + 1] = { name = "tidemill." .. variable, variable = variable,
         gives = { "any ...", test = "boolean", contains = "boolean?", replace = "string",
            split = "string[]", matches = "any[]" },
         methods = members_in(topics, prefix), is_about = starts_with("^" .. prefix .. ":") }
   end
   table.sort(classes, function(a, b) return a.name < b.name end)
   classes[#classes + 1] = { name = "tidemill", variable = "mill", dot = ".", objects = { {} },
      methods = mill, is_about = is_of_mill,
      options_pages = { job = "jobs.md", table = "formats.md", regex = "text.md" },
      gives = { "any", job = "tidemill.Job", source = "string, integer", origin = ORIGIN,
         regex = "tidemill.Regex", network = "tidemill.Network", sha256 = "string",
         hmac = "fun(s: string): string" } }
   return classes
end

--- @param topics table of tools/manual.lua
--- @return string a Lua file that only says what there is
function M.text(topics)
   local writer = setmetatable({ topics = topics, lines = {} }, Writer)
   writer:add("---@meta tidemill")
   writer:add("")
   writer:add("--- What runs in C in place of a function, such as mill.sum and mill.words.")
   writer:add("---@class tidemill.Native")
   for _, class in ipairs(classes_of(topics)) do writer:add_class(class) end
   writer:add_table("utf8", utf8)
   writer:add("")
   writer:add("return mill")
   return table.concat(writer.lines, "\n") .. "\n"
end

return M
