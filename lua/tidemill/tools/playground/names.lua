--- The methods of a playground that list names, for Tab (completion.lua) and for help().
local counterparts = require "tidemill.api.counterparts"
local declared = require "tidemill.tools.declared"
local engine = require "tidemill.engine"
local found_format = require "tidemill.tools.found_format"
local job = require "tidemill.api.job"
local rooms = require "tidemill.api.rooms"
local stream = require "tidemill.api.stream"

local public_names = require("tidemill.tools.completion").public_names

local M = {}

--- A method may return an object that needs one more call to become a stream, as windows do. Its
--- metatable has `__unfinished`, the line that the prompt shows in place of rows.
---@param value any
---@return string? line nil for all other values
local function unfinished(value)
   local meta = type(value) == "table" and getmetatable(value)
   return type(meta) == "table" and rawget(meta, "__unfinished") or nil
end
M.unfinished = unfinished

function M.topics()
   return require("tidemill.tools.manual").names()
end

--- The table that has the functions of a class: Stream, mill, or a table of mill.
---@param mill table
---@param class string
---@return any
local function table_of_class(mill, class)
   if class == "Stream" then return getmetatable(stream.new({})) end
   return class == "mill" and mill or rawget(mill, class:match("^mill%.(.*)") or "")
end

--- The declaration of a function of `mill`, or of a method of streams.
---@param mill table
---@param f any
---@return table? method
local function find_function(mill, f)
   for _, method in ipairs(f ~= nil and declared.methods() or {}) do
      local owner = table_of_class(mill, method.class)
      if type(owner) == "table" and rawequal(rawget(owner, method.name), f) then return method end
   end
end

--- The name under which the manual has what help() was given: a name, a function or a method.
---@param about any
---@return string?
function M:topic_of(about)
   if about == nil or type(about) == "string" then return about end
   local method = find_function(self.mill, about) or error("help needs a name, as in ?filter", 0)
   return method.class == "Stream" and method.name or declared.full_name(method)
end

--- Files and folders whose paths begin with a text. A folder ends with a slash.
function M.paths(_, start)
   local folder, list = start:match("^(.*/)[^/]*$") or "", {}
   for _, name in ipairs(engine.names(folder == "" and "." or folder)) do
      if (folder .. name):sub(1, #start) == start and found_format.is_seen(name) then
         list[#list + 1] = folder .. name
      end
   end
   for i = 1, math.min(#list, 100) do
      if engine.is_folder(list[i]) then list[i] = list[i] .. "/" end
   end
   return list
end

--- The class that a chain's last call returns, if that is a method of streams.
---@param text string?
---@return string? class
local function class_of_chain(text)
   local last = rooms.METHODS.Stream[(text or ""):match(":([%w_]+)%b()$")]
   return last and declared.class_of_result(last)
end

function M:methods(value, text)
   if type(value) == "string" then return public_names(string) end
   if unfinished(value) then return public_names(getmetatable(value)) end
   local class = value == nil and class_of_chain(text)
   if class ~= "Stream" and rooms.METHODS[class] then return public_names(rooms.METHODS[class]) end
   if job.is_job(value) then return public_names(getmetatable(value)) end
   local names = public_names(getmetatable(stream.new({})))
   for name in pairs(counterparts.IN_A_JOB) do names[#names + 1] = name end
   table.sort(names)
   return names
end

--- The class of an unfinished object: the result of a stream's method that has a certain method.
---@param name string of that method
local function unfinished_class(name)
   for _, method in pairs(rooms.METHODS.Stream) do
      local class = declared.class_of_result(method)
      if class and class ~= "Stream" and rooms.METHODS[class][name] then return class end
   end
end

--- The declaration of a call's method. If the object's class is unknown, the name alone decides.
local function find_method(call)
   local class = unfinished(call.value) and unfinished_class(call.method)
      or class_of_chain(call.text)
   for _, method in ipairs(declared.methods()) do
      local fits = method.class == class or not class and not declared.is_table(method.class)
      if fits and method.name == call.method then return method end
   end
end

local OPTIONS_OF_PROMPT = {
   export = { "columns", "excel", "format", "formulas", "header", "replace", "separator", "types",
      "units" },
   plot = { "height", "x", "y" },
}

--- The names of the options that a call takes. Nothing of the call is run.
function M:options(call)
   if OPTIONS_OF_PROMPT[call.method] then return OPTIONS_OF_PROMPT[call.method] end
   local method = call.method and find_method(call)
      or call.value == self.mill.file and rooms.METHODS.Job.file_stream -- it takes those options
      or find_function(self.mill, call.value)
   return method and declared.option_names(method, call.position) or {}
end

return M
