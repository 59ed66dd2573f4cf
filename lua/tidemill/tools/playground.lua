--- What `mill` means at the prompt of `tidemill repl`: streams of values, of files and of a script,
--- whose first rows are shown at each step.
---
--- The engine runs a script in Lua states of its own, so what was typed is kept as a script: the
--- session. The session has the script's text (or an empty job), the helpers, which take one line,
--- and the entries. To show a stream, the session runs as a job that outputs this stream, on the
--- beginning of its input, with its state in memory (docs/internals/prompt.md).
local asking = require "tidemill.tools.playground.asking"
local collections = require "tidemill.values.collections"
local editions = require "tidemill.api.editions"
local engine = require "tidemill.engine"
local evaluation = require "tidemill.tools.evaluation"
local file_finder = require "tidemill.tools.playground.files"
local finding = require "tidemill.tools.finding"
local job = require "tidemill.api.job"
local job_answers = require "tidemill.tools.job_answers"
local launch_module = require "tidemill.tools.launch"
local literal = require "tidemill.tools.literal"
local names = require "tidemill.tools.playground.names"
local options = require "tidemill.api.options"
local questions = require "tidemill.api.questions"
local read_columns = require "tidemill.tools.read_columns"
local runs = require "tidemill.tools.playground.runs"
local s3 = require "tidemill.api.s3"
local sample = require "tidemill.tools.sample"
local saving = require "tidemill.tools.saving"
local script = require "tidemill.compile.script"
local session = require "tidemill.tools.playground.session"
local session_commands = require "tidemill.tools.session_commands"
local showing = require "tidemill.tools.playground.showing"
local stream = require "tidemill.api.stream"
local tokens = require "tidemill.tools.tokens"

local unfinished = names.unfinished

local M = {}

-- For a last line without a line end, a source waits as long as a batch lasts.
local OVERRIDES = {
   batch = "10ms", batch_bytes = sample.BATCH, workers = "1", deadline = "1s", max_strikes = "0",
   max_error_ratio = "1", on_error = "dead_letter",
}

local EMPTY = 'local mill = require %q local job = mill.job("playground") return job'

-- `print` is silent until the session has run, as it printed when it was loaded or typed.
local SILENCE = "do local say, is_on = print function __unmute() is_on = true end "
   .. "function print(...) if is_on then return say(...) end end end "

-- The job's Lua states cannot look at files, so they are told what was found. The latest edition
-- that a text requires is that of all of it, so MODULE decides for the prompt's other code too.
local HELPERS = [[
do
   local mill, returned, files = require MODULE, (JOB), FILES
   job, _G.mill = job or returned, mill
   local source = returned:queue_stream {}
   local prompt = source.__questions.open(returned, ANSWERS)
   mill.shown_job, prompt.on_end = returned, __unmute
   describe = describe or function(s) return { stream = s } end
   function mill.stream(...) return prompt:stream_of(...) end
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
   local Stream = getmetatable(source)
   local named = NAMED
   for _, node in ipairs(returned.nodes) do
      if named[node.name or 0] then
         _G[node.name] = setmetatable({ node = node, job = returned }, Stream)
      end
   end
end]]

local Playground = setmetatable({}, { __index = names })
Playground.__index = Playground

--- Give the prompt's `mill` the functions that scripts do not have.
local function add_functions(self, mill)
   local prompt = questions.open(self.job, asking.new(self))
   function mill.stream(...) return prompt:stream_of(...) end
   function mill.file(path, given)
      if s3.is_url(path) then
         options.fail("mill.file: it cannot guess the format of objects; write "
            .. 'job:file_stream("s3://BUCKET/PREFIX", { format = "json" })')
      end
      local file = file_finder.look_at(path, given)
      read_columns.drop_given(file.options.types, given)
      if self.folder then file.folder = engine.real_path(file.folder) end
      self.files[path] = file
      return self.job:file_stream(file.folder, saving.merge_options(file.options, given))
   end
end

local function add_describe(self)
   self.env.describe = self.env.describe or function(value)
      if not self:is_stream(value) then
         options.fail("describe: it takes a stream, not %s", options.show(value))
      end
      return setmetatable({ kind = "describe", stream = value }, questions.Picture)
   end
end

local function write_words(...)
   local words = {}
   for i = 1, select("#", ...) do words[i] = tostring((select(i, ...))) end
   io.stdout:write(table.concat(words, "\t"), "\n")
end

--- The session's edition is settled. An entry that required a later one would change it for the
--- runs, and so the meaning of the entries before it.
local function fix_edition(self)
   local edition, require_module = self.job.edition, self.env.require
   edition.number, edition.is_fixed = edition.number or 1, true
   self.module = editions.MODULES[edition.number]
   function self.env.require(name)
      local number = editions.NUMBERS[name]
      if number and number > edition.number and self.running:find(name, 1, true) then
         options.fail("require: this session uses %q; for %q, %s", self.module, name, self.is_script
            and "change the script" or "start it with --edition " .. number)
      end
      return require_module(name)
   end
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
   fix_edition(self)
   self.mill = env.require(self.module)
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

local function empty_spec(allow, edition)
   return { path = "prompt", text = EMPTY:format(editions.MODULES[edition or 1]), args = {},
      overrides = {}, allow = allow or {} }
end

--- @param given table? a script's spec (command_script.lua); the prompt gets its streams
---@param jit_off boolean? interpret everything
---@param allow table? {[name] = true}: what is open where no script says it
---@param attached table? for a running job: {folder = its working folder, if that is another one,
--- answers = of tools/job_answers.lua, text = function(world) -> Lua text before the entries}
---@param edition integer? of a session without a script; by default the first
function M.new(given, jit_off, allow, attached, edition)
   local spec = given or empty_spec(allow, edition)
   local given_workers = spec.overrides.workers
   for name, value in pairs(OVERRIDES) do spec.overrides[name] = spec.overrides[name] or value end
   spec.modules, spec.read_file = spec.modules or {}, launch_module.read_file
   spec.time_ms, spec.is_prompt = spec.time_ms or os.time() * 1000, true
   local begin, returned = tokens.split_return(spec.text)
   if not returned then
      error(("%s: the script must end with `return job`"):format(spec.path), 0)
   end
   local self = setmetatable({
      name = spec.path, spec = spec, begin = begin, returned = returned, entries = {}, files = {},
      warned = {}, attached = attached, folder = attached and attached.folder,
      named = {}, asked = {}, commands = {}, is_script = given ~= nil, jit_off = jit_off,
      line = count_line_ends(begin) + 3, given_workers = given_workers,
      answers = attached and attached.answers or job_answers.new(),
   }, Playground)
   finding.in_folder(self.folder, load_script, self, spec)
   spec.control.time_ms = spec.time_ms -- as when the entries run again, in a script
   self.session, self.first_line = session.new(self.env, self.answers), self.line
   self.node_count = #self.job.nodes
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

function Playground:is_stream(value)
   return unfinished(value) ~= nil
      or type(value) == "table" and getmetatable(value) == getmetatable(stream.new({}))
end

local function is_picture(value)
   return type(value) == "table" and getmetatable(value) == questions.Picture
end

--- `entries` are the session's statements, and `line` is where the next entry begins.
local function follow_session(self)
   self.entries, self.line = self.session:statements(), self.first_line + self.session.line_count
end

---@param text string
---@return string text with a variable's name in place of `_`
function Playground:resolve(text)
   text = self.session:resolve(text)
   follow_session(self)
   return text
end

function Playground:begin_entry(goes_on)
   editions.use(self.job.edition) -- a command may have loaded another script
   self.answers:begin_entry(goes_on)
   self.node_count = #self.job.nodes
end

--- Report an output that the entry has added, unless it would only print.
local function report_outputs(self)
   for i = self.node_count + 1, #self.job.nodes do
      local node = self.job.nodes[i]
      if node.output and node.target ~= "stdout" then
         io.stdout:flush()
         return engine.log("warn", ('%s writes nothing at the prompt. :export("rows.csv") writes a '
            .. 'file now, and save "job.lua" makes a job with this output'):format(node.kind))
      end
   end
end

local ONLY_ASKS = { collect = true, first = true, export = true }

local CHANGES = { ["table.insert"] = true, ["table.remove"] = true, ["math.random"] = true }

--- Whether a text calls a function of the user, or one of Lua's that has an effect.
---@param text string
---@return boolean
local function calls_with_effect(self, text)
   for name in text:gmatch("([%w_.:]+)%s*%f[({\"']") do
      local f = self.env
      for part in name:gmatch("[^.:]+") do f = type(f) == "table" and rawget(f, part) end
      local is_own = type(f) == "function" and debug.getinfo(f, "S").source == "@" .. self.name
      if is_own or CHANGES[name] then return true end
   end
   return false
end

--- Whether an expression is a call that may have changed a variable.
local function may_change(self, text, values)
   -- A stream is shown by running its expression, which can get its recorded answers only once.
   for i = 2, values.n do
      if self:is_stream(values[i]) and not calls_with_effect(self, text) then return false end
   end
   local value = values[1]
   local only_asks = self.answers.now.ask[1] and ONLY_ASKS[text:match(":(%l+)%b()%s*$")]
      and not calls_with_effect(self, text)
   return loadstring(text) and not (self:is_stream(value) or is_picture(value) or only_asks)
end

--- Add an entry that succeeded to the session, unless the entry only gave a value.
function Playground:keep(text, result)
   if #self.asked > 0 then return end
   report_outputs(self)
   local value, is_expression = result.values[1], result.kind == "expression"
   local only_gives = is_expression and not may_change(self, text, result.values)
   local entry = not only_gives and self.session:keep((tokens.split_return(text))) or nil
   if is_expression and type(value) ~= "nil" and not is_picture(value)
      and not self.commands[value] then
      self.session:offer(value, text, entry)
   end
   follow_session(self)
end

--- The text of a line of the session, for messages.
---@param current string the entry that runs
function Playground:line_of(number, current)
   local texts = { self.begin, "" }
   for _, entry in ipairs(self.session.list) do texts[#texts + 1] = entry.text end
   texts[#texts + 1] = current
   return collections.lines(table.concat(texts, "\n"))[number]
end

--- The session as a script that outputs a stream.
---@param expression string its text
---@param files table? in place of the session's
---@param ending any[]? a function of api/questions/endings.lua by name, and its further arguments
function Playground:script_of(expression, files, ending)
   local helpers = HELPERS:gsub("\n%s*", " "):gsub("%u%u%u+", {
      JOB = self.returned:gsub("\n%s*", " "), FILES = literal.write(files or self.files),
      NAMED = literal.write(self.named), ANSWERS = self.answers:list_text("ask"),
      MODULE = literal.write(self.module),
   })
   local texts = self.session:statements(true)
   local begin = SILENCE .. self.begin:gsub("^\239\187\191", ""):gsub("^#", "-- ")
   table.insert(texts, 1, ("%s\n%s %s"):format(begin, helpers,
      self.attached and self.attached.text(self):gsub("\n%s*", " ") or ""))
   texts[#texts + 1] = ('return (require("tidemill").shown_job.prompt:finish(%s, (%s\n)))')
      :format(literal.write(ending or { "show" }), expression)
   return table.concat(texts, "\n")
end

--- The fields of a stream, for Tab. The last answer is kept, because Tab is pressed more than once.
function Playground:fields(expression, path)
   local text = self:script_of(self:resolve(expression))
   if self.fields_text ~= text then
      local ok, found = pcall(runs.script, self, text)
      self.fields_text, self.fields_found = text, ok and found or { rows = {} }
   end
   return sample.fields(self.fields_found, path)
end

local SHOW_SOURCE = "do local s = JOB:queue_stream {} s.node = JOB.nodes[ID] "
   .. 'return (s.__questions.open(JOB, {}):finish({ "show" }, s)) end'

--- The first records of a source of another script.
---@param text string the script without its end; job: its variable; id: of the source's node
function Playground:source_rows(text, name, id)
   return runs.script(self, text .. "\n" .. SHOW_SOURCE:gsub("%u+", { JOB = name, ID = id })).rows
end

--- For `save`, the stream of a picture becomes the last stream.
local function show_picture(self, picture, expression, width)
   local inner = expression:match("^(.-)%s*:plot%s*[({\"']")
      or expression:match("^%s*describe%s*%((.*)%)$")
   if inner and loadstring("return " .. inner) then
      self.last = { value = picture.stream, expression = inner }
   end
   return showing[picture.kind](self, picture, expression, width)
end

--- The lines that show a value; nil if it is to be shown as Lua text.
---@param expression string the text that gave it
---@param width integer of the terminal
function Playground:show(value, expression, width)
   if job.is_job(value) then return { ("job %q"):format(value.name) } end
   if self.commands[value] then
      value()
      return {}
   end
   local hint = unfinished(is_picture(value) and value.stream or value)
   if self:is_stream(value) and expression:find("^[%w_]+$") then
      self.session:offer(value, expression) -- an assignment shows its variable
   end
   if hint then return { hint } end
   if is_picture(value) then return show_picture(self, value, expression, width) end
   if not self:is_stream(value) then return showing.value(value, width) end
   self.last = { value = value, expression = expression }
   local ok, lines = pcall(showing.rows, self, value, expression, width)
   if ok then return lines end
   self.session:withdraw()
   error(lines, 0)
end

return M
