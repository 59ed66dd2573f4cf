--- What `mill` means at the prompt of `tidemill repl`: streams of values, of files and of a script,
--- whose first rows are shown at each step.
---
--- The engine runs a script in Lua states of its own, so what was typed is kept as a script: the
--- session. The session has the script's text (or an empty job), the helpers, which take one line,
--- and the entries. To show a stream, the session runs as a job that outputs this stream, on the
--- beginning of its input, with its state in memory.
local declared = require "tidemill.tools.declared"
local engine = require "tidemill.engine"
local evaluation = require "tidemill.tools.evaluation"
local found_format = require "tidemill.tools.found_format"
local job = require "tidemill.api.job"
local launch_module = require "tidemill.tools.launch"
local literal = require "tidemill.tools.literal"
local mistakes = require "tidemill.tools.mistakes"
local options = require "tidemill.api.options"
local read_columns = require "tidemill.tools.read_columns"
local records = require "tidemill.values.records"
local rooms = require "tidemill.api.rooms"
local s3 = require "tidemill.api.s3"
local sample = require "tidemill.tools.sample"
local saving = require "tidemill.tools.saving"
local session_commands = require "tidemill.tools.session_commands"
local script = require "tidemill.compile.script"
local stream = require "tidemill.api.stream"
local tokens = require "tidemill.tools.tokens"

local public_names = require("tidemill.tools.completion").public_names

local M = {}

-- For a last line without a line end, a source waits as long as a batch lasts.
local OVERRIDES = {
   batch = "10ms", batch_bytes = sample.BATCH, workers = "1", deadline = "1s", max_strikes = "0",
   max_error_ratio = "1", on_error = "dead_letter",
}

local EMPTY = 'local mill = require "tidemill" local job = mill.job("playground") return job'

-- The job's Lua states cannot look at files, so they are told what was found. `print` is silent
-- until the session has run, as it printed when it was typed.
local HELPERS = [[
do
   local mill, returned, files = require "tidemill", (JOB), FILES
   job, _G.mill = job or returned, mill
   mill.say, mill.shown_job, print = print, returned, function() end
   describe = describe or function(s) return { described = s } end
   function mill.stream(...)
      local is_list = select("#", ...) == 1 and type(...) == "table"
      return returned:queue_stream { is_list and ... or { ... } }
   end
   function mill.file(path, given)
      local file, options = files[path], {}
      for name, value in pairs(file.options) do options[name] = value end
      for name, value in pairs(given or {}) do options[name] = value end
      if given and given.types then
         options.types = {}
         for name, kind in pairs(file.options.types or {}) do options.types[name] = kind end
         for name, kind in pairs(given.types) do options.types[name] = kind end
      end
      return returned:file_stream(file.folder, options)
   end
   local Stream = getmetatable(returned:queue_stream {})
   local named = NAMED
   for _, node in ipairs(returned.nodes) do
      if named[node.name or 0] then
         _G[node.name] = setmetatable({ node = node, job = returned }, Stream)
      end
   end
end]]

-- The shown stream becomes the job's only output. For an output, its input is shown. Of changing
-- rows, the output gets each row that comes or goes, with 1 or -1 (`counts_rows_of` in sample.lua).
local SHOW = [[
return (function(s)
   print = rawget(require "tidemill", "say") or print
   local shown = s.node
   if shown.output then shown = shown.input end
   if shown.derived_name and not shown.stands_for then shown = shown.input end
   s = setmetatable({ node = shown, job = s.job }, getmetatable(s))
   for _, node in ipairs(s.job.nodes) do node.output = nil end
   s.job.handlers = {}
   if not shown.changes then return s:to_stdout().job end
   local is_pair, null = shown.keyed, require("tidemill").null
   s:changes():flat_map(function(c, emit)
      local key = c.key
      if key == nil then key = null end
      if c.old ~= nil then emit { -1, is_pair and { key, c.old, c.window } or c.old } end
      if c.new ~= nil then emit { 1, is_pair and { key, c.new, c.window } or c.new } end
   end):to_stdout().node.counts_rows_of = shown
   return s.job
end)(]]

local Playground = {}
Playground.__index = Playground

--- The files of a folder. If it has none, those of its first subfolder that has, but of no link.
---@param path string
---@param is_recursive boolean?
---@return string folder
---@return string[] names
local function first_files(path, is_recursive)
   local names, folders = {}, {}
   for _, name in ipairs(engine.names(path)) do
      if found_format.is_seen(name) then
         table.insert(engine.is_folder(path .. "/" .. name) and folders or names, name)
      end
   end
   table.sort(folders)
   for _, name in ipairs(is_recursive and not names[1] and folders or {}) do
      if engine.real_path(path .. "/" .. name) == engine.real_path(path) .. "/" .. name then
         local folder, below = first_files(path .. "/" .. name, true)
         if below[1] then return folder, below end
      end
   end
   return path, names
end

local function look_at_folder(path, given)
   local folder, names = first_files(path, given.recursive)
   local found, left_out = found_format.find_in_folder(folder, names, given)
   if left_out and given.files == nil then
      engine.log("warn", ("mill.file: reads only %s in %s, so %d %s left out; choose the files "
         .. "with the option files"):format(literal.write(found.files), path, left_out,
         left_out == 1 and "file is" or "files are"))
   end
   return { folder = path, options = found }
end

--- Return the folder and the options with which file_stream reads a file or folder.
---@param given table? the options of mill.file
local function look_at(path, given)
   given = type(given) == "table" and given or {}
   if type(path) ~= "string" or path == "" then
      options.fail('mill.file: write mill.file("x.csv"), not %s', options.show(path))
   elseif engine.is_folder(path) then
      return look_at_folder(path, given)
   end
   local file, err = io.open(path, "rb")
   if not file then options.fail("mill.file: %s", err) end
   local folder, name = path:match("^(.*)/([^/]*)$")
   name = name or path
   file:close()
   local found = found_format.find(path, given)
   if not found_format.is_seen(name) then
      options.fail("mill.file: sources do not see %s, as its name begins with . or _, or ends "
         .. "in .tmp", options.show(name))
   end
   found.files = name:gsub("[%[%*%?\\]", "[%0]")
   return { folder = folder == "" and "/" or folder or ".", options = found }
end

--- Give the prompt's `mill` the functions that scripts do not have.
local function add_functions(self, mill)
   function mill.stream(...)
      local is_list = select("#", ...) == 1 and type(...) == "table"
      return self.job:queue_stream { is_list and ... or { ... } }
   end
   function mill.file(path, given)
      if s3.is_url(path) then
         options.fail("mill.file: it cannot guess the format of objects; write "
            .. 'job:file_stream("s3://BUCKET/PREFIX", { format = "json" })')
      end
      local file = look_at(path, given)
      read_columns.drop_given(file.options.types, given)
      if self.folder then file.folder = engine.real_path(file.folder) end
      self.files[path] = file
      return self.job:file_stream(file.folder, saving.merge_options(file.options, given))
   end
end

local Description = {} -- the metatable of what describe() gives

local function add_describe(self)
   self.env.describe = self.env.describe or function(value)
      if not self:is_stream(value) then
         options.fail("describe: it takes a stream, not %s", options.show(value))
      end
      return setmetatable({ described = value }, Description)
   end
end

--- Call a function in the script's working folder.
local function in_folder(self, f, ...)
   local here = self.folder and engine.real_path(".")
   if not (here and engine.change_folder(self.folder)) then return f(...) end
   local ok, result = pcall(f, ...)
   engine.change_folder(here)
   if not ok then error(result, 0) end
   return result
end

local function write_words(...)
   local words = {}
   for i = 1, select("#", ...) do words[i] = tostring((select(i, ...))) end
   io.stdout:write(table.concat(words, "\t"), "\n")
end

--- Make the prompt's globals: those of the script, its local variables, and its named streams.
local function load_script(self, spec)
   local env
   spec.text = self.begin .. "\ndo (...)() end return (" .. self.returned .. "\n)"
   spec.call = function(chunk, handler)
      env = getfenv(chunk)
      env.print = self.attached and function() end or write_words
      return engine.call_loader(function() return chunk(evaluation.keep_locals(env)) end, handler)
   end
   self.job, self.env = script.load(spec), env
   env.print = write_words
   self.mill = env.require "tidemill"
   env.job, env.mill = env.job or self.job, self.mill
   for _, node in ipairs(self.job.nodes) do
      if node.name and node.name:find("^[%a_][%w_]*$") and env[node.name] == nil then
         env[node.name] = stream.new(node)
         self.named[node.name] = true
      end
   end
   add_functions(self, env.mill)
   add_describe(self)
end

Playground.help = session_commands.help

--- The options that the prompt sets, unless its command line does.
M.OVERRIDES = OVERRIDES

local function count_line_ends(text) return select(2, text:gsub("\n", "")) end

--- @param given table? a script's spec (command_script.lua); the prompt gets its streams
---@param jit_off boolean? interpret everything
---@param allow table? {[name] = true}: what is open where no script says it
---@param attached table? for a running job: {folder = its working folder, if that is another one,
--- answers = of tools/job_answers.lua, text = function(world) -> Lua text before the entries}
function M.new(given, jit_off, allow, attached)
   local spec = given
      or { path = "prompt", text = EMPTY, args = {}, overrides = {}, allow = allow or {} }
   for name, value in pairs(OVERRIDES) do spec.overrides[name] = spec.overrides[name] or value end
   spec.modules, spec.read_file = spec.modules or {}, launch_module.read_file
   spec.time_ms = spec.time_ms or os.time() * 1000
   local begin, returned = tokens.split_return(spec.text)
   if not returned then
      error(("%s: the script must end with `return job`"):format(spec.path), 0)
   end
   local self = setmetatable({
      name = spec.path, spec = spec, begin = begin, returned = returned, entries = {}, files = {},
      warned = {}, attached = attached, folder = attached and attached.folder,
      named = {}, asked = {}, commands = {}, is_script = given ~= nil, jit_off = jit_off,
      line = count_line_ends(begin) + 3,
   }, Playground)
   in_folder(self, load_script, self, spec)
   session_commands.add(self)
   return self
end

--- Add a function that notes what is to be done after the entry: f(self, ...) -> lines.
function Playground:add_command(name, f)
   local function ask(...) table.insert(self.asked, { f, ... }) end
   self.env[name], self.commands[ask] = ask, true
end

--- Do what the last entry asked for. @return table lines
function Playground:answer()
   local asked, lines = self.asked, {}
   self.asked = {}
   for _, one in ipairs(asked) do
      for _, line in ipairs(one[1](self, unpack(one, 2, table.maxn(one)))) do
         lines[#lines + 1] = line
      end
   end
   return lines
end

--- A method may return an object that needs one more call to become a stream, as windows do. Its
--- metatable has `__unfinished`, the line that the prompt shows in place of rows.
---@param value any
---@return string? line nil for all other values
local function unfinished(value)
   local meta = type(value) == "table" and getmetatable(value)
   return type(meta) == "table" and rawget(meta, "__unfinished") or nil
end

function Playground:is_stream(value)
   return unfinished(value) ~= nil
      or type(value) == "table" and getmetatable(value) == getmetatable(stream.new({}))
end

local function is_description(value)
   return type(value) == "table" and getmetatable(value) == Description
end

function Playground:begin_entry(goes_on)
   if self.attached then self.attached.answers:begin_entry(goes_on) end
end

--- Add an entry that succeeded to the session, unless the entry only gave a value.
function Playground:keep(text, result)
   if #self.asked > 0 then return end
   local value = result.values[1]
   if result.kind == "expression"
      and (not loadstring(text) or self:is_stream(value) or is_description(value)) then
      return
   end
   if self.attached then self.attached.answers:keep() end
   text = tokens.split_return(text)
   self.entries[#self.entries + 1] = text
   self.line = self.line + count_line_ends(text) + 1
end

--- The text of a line of the session, for messages.
---@param current string the entry that runs
function Playground:line_of(number, current)
   local texts = { self.begin, "", unpack(self.entries) }
   texts[#texts + 1] = current
   local at = 1
   for line in (table.concat(texts, "\n") .. "\n"):gmatch("([^\n]*)\n") do
      if at == number then return line end
      at = at + 1
   end
end

--- The session as a script that shows a stream.
---@param expression string its text
---@param files table? in place of the session's
function Playground:script_of(expression, files)
   local holes = {
      JOB = self.returned, FILES = literal.write(files or self.files),
      NAMED = literal.write(self.named),
   }
   local helpers = HELPERS:gsub("%u%u%u+", holes)
      .. (self.attached and " " .. self.attached.text(self) or "")
   local texts = { self.begin, (helpers:gsub("\n%s*", " ")) }
   for _, entry in ipairs(self.entries) do texts[#texts + 1] = entry end
   texts[#texts + 1] = SHOW:gsub("\n%s*", " ") .. expression .. "\n)"
   return table.concat(texts, "\n")
end

--- topics, paths, methods, options and fields are for completion.lua.
function Playground.topics()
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

--- The name under which the manual has what help() was given: a name, a function or a method.
---@param about any
---@return string?
function Playground:topic_of(about)
   if about == nil or type(about) == "string" then return about end
   for _, method in ipairs(declared.methods()) do
      local owner = table_of_class(self.mill, method.class)
      if type(owner) == "table" and rawequal(rawget(owner, method.name), about) then
         return method.class == "Stream" and method.name or declared.full_name(method)
      end
   end
   error("help needs a name, as in ?filter", 0)
end

--- Files and folders whose paths begin with a text. A folder ends with a slash.
function Playground.paths(_, start)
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

function Playground:methods(value, text)
   if type(value) == "string" then return public_names(string) end
   if unfinished(value) then return public_names(getmetatable(value)) end
   local class = value == nil and class_of_chain(text)
   if class ~= "Stream" and rooms.METHODS[class] then return public_names(rooms.METHODS[class]) end
   return public_names(getmetatable(job.is_job(value) and value or stream.new({})))
end

--- The declaration of a function of `mill`. mill.file takes the options of file_stream.
local function find_function(mill, f)
   if f == mill.file then return rooms.METHODS.Job.file_stream end
   for name, method in pairs(rooms.METHODS.mill) do
      if f ~= nil and mill[name] == f then return method end
   end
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

--- The names of the options that a call takes. Nothing of the call is run.
function Playground:options(call)
   local method = call.method and find_method(call) or find_function(self.mill, call.value)
   return method and declared.option_names(method, call.position) or {}
end

--- The last answer is kept, because Tab is pressed more than once.
function Playground:fields(expression, path)
   local text = self:script_of(expression)
   if self.fields_text ~= text then
      local ok, found = pcall(self.run_sample, self, text)
      self.fields_text, self.fields_found = text, ok and found or { rows = {} }
   end
   return sample.fields(self.fields_found, path)
end

local function run_sample(self, text, wanted)
   local spec = {}
   for name, value in pairs(self.spec) do spec[name] = value end
   spec.text, spec.fingerprint, spec.is_running = text, nil, nil
   local launch, plan = launch_module.prepare(spec)
   local is_whole = false
   if (#plan.stages > 0 or wanted.rows) and spec.overrides.batch_bytes == sample.BATCH then
      is_whole = wanted.is_exact and sample.needs_whole(plan)
      spec.overrides = { batch_bytes = is_whole and sample.WHOLE_BATCH or sample.COLLECTED_BATCH }
      for name, value in pairs(self.spec.overrides) do
         spec.overrides[name] = spec.overrides[name] or value
      end
      spec.fingerprint, spec.is_running = nil, nil
      launch, plan = launch_module.prepare(spec)
   end
   local found = sample.take(launch, plan, self.jit_off,
      { rows = wanted.rows, is_whole = is_whole })
   found.warnings = mistakes.warnings(plan, spec)
   return found
end

--- Run a script up to the first rows of its output.
---@param wanted table? {rows = how many, is_exact = whether aggregates must be of all input}
function Playground:run_sample(text, wanted)
   return in_folder(self, run_sample, self, text, wanted or {})
end

--- The first records of a source of another script.
---@param text string the script without its end; job: its variable; id: of the source's node
function Playground:source_rows(text, name, id)
   local source = "setmetatable({ node = JOB.nodes[ID], job = JOB }, "
      .. "getmetatable(JOB:queue_stream {}))"
   source = source:gsub("JOB", name):gsub("ID", id)
   return self:run_sample(text .. "\n" .. SHOW:gsub("\n%s*", " ") .. source .. ")").rows
end

--- Return the first rows of a stream. If rows fail for the guessed type of a column that the stream
--- does not read, run again without that type.
local function sample_of(self, expression, rows)
   local wanted = { rows = rows, is_exact = true }
   local found = self:run_sample(self:script_of(expression), wanted)
   if #found.letters == 0 then return found end
   local files, unread = saving.files_for({
      entries = self.entries, files = self.files, begin = self.begin, modules = self.spec.modules,
   }, expression)
   for _, letter in ipairs(found.letters) do
      if unread[records.json.decode(letter).reason:match('^(.-): "') or ""] then
         return self:run_sample(self:script_of(expression, files), wanted)
      end
   end
   return found
end

--- Say each warning once, and without its line: nobody sees the script of a session.
local function warn(self, warnings)
   for _, warning in ipairs(warnings) do
      local text = warning:gsub("^%S+:%d+: ", ""):gsub(" at %S+:%d+", "")
      if not self.warned[text] then engine.log("warn", text) end
      self.warned[text] = true
   end
end

--- @param lines_of function as sample.lines; rows: how many rows it needs, if not the first few
local function show_rows(self, expression, width, lines_of, rows)
   local found = sample_of(self, expression, rows)
   warn(self, found.warnings)
   return lines_of(found, width, function(message)
      return evaluation.describe_error({ err = message }, "", self.name, function(number)
         return self:line_of(number, expression)
      end)
   end)
end

--- The lines that show a value; nil if it is neither a stream nor a job.
---@param expression string the text that gave it
---@param width integer of the terminal
function Playground:show(value, expression, width)
   if job.is_job(value) then return { ("job %q"):format(value.name) } end
   if self.commands[value] then
      value()
      return {}
   end
   local is_described = is_description(value)
   local hint = unfinished(is_described and value.described or value)
   if hint then return { hint } end
   if is_described then
      return show_rows(self, "(" .. expression .. "\n).described", width, sample.summary_lines,
         sample.DESCRIBED_ROWS)
   end
   if not self:is_stream(value) then return nil end
   self.last = { value = value, expression = expression }
   return show_rows(self, expression, width, sample.lines)
end

return M
