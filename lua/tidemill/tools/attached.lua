--- The prompt of `tidemill attach`. It offers all of `tidemill repl` with the running script, and
--- functions that inspect the job and its past, or change its script. The prompt's Lua runs in this
--- process; the job only answers requests, so typed code cannot harm the job.
local command_script = require "tidemill.tools.command_script"
local editions = require "tidemill.api.editions"
local edits = require "tidemill.tools.attached.edits"
local engine = require "tidemill.engine"
local forked = require "tidemill.tools.forked"
local job_answers = require "tidemill.tools.job_answers"
local json = require("tidemill.values.records").json
local looking = require "tidemill.tools.looking"
local msgpack = require("tidemill.values.records").msgpack
local playground = require "tidemill.tools.playground"
local printing = require "tidemill.tools.printing"
local public_names = require("tidemill.tools.completion").public_names
local questions = require "tidemill.tools.attached.questions"
local reader_module = require "tidemill.tools.attached.reader"
local reload = require "tidemill.tools.reload"
local repl = require "tidemill.tools.repl"
local session_commands = require "tidemill.tools.session_commands"
local steps = require "tidemill.compile.steps"

local M = {}

local HELP = {
   { "state", 'state("total")', "keys, open windows or current rows, as a stream" },
   { "state", 'state("total", "ann")', "the state of one key, as a value" },
   { "state_details", 'state_details("total")', "all that is stored of each key, such as timers" },
   { "dead_letters", "dead_letters()", "the records that failed, as a stream" },
   { "late_records", "late_records()", "the records that came too late, as a stream" },
   { "tail", 'tail("map")', 'a step\'s new rows until Ctrl-C; tail("map", 5) shows five' },
   { "past", 'past("map", "10m")', "a step's rows of the last 10 minutes, as a stream" },
   { "describe", "describe(stream)", "its fields, with their types, nulls and examples" },
   { "diff", 'diff("new.lua", "1h")',
      "what a script would have changed; default: the job's file" },
   { "replay", 'replay("ann", "1h")', "a key's records, states and rows" },
   { "stats", "stats()", "the figures of each operator and the last batch, as a table" },
   { "errors", "errors()", "why records failed or were late" },
   { "why", "why()", "why windows stay open or batches are slow" },
   { "why", 'why("map")', "what happens to an operator's records" },
   { "peek", 'peek("map", 5)', "what a step emits for the latest records; peek() shows all" },
   { "trace", 'trace("a line")', "what each step emits for one record" },
   { "trace", 'trace("log", "a line")', "the same, for the source with this name" },
   { "explain", "explain()", "the job's loops, and what LuaJIT compiles of them" },
   { "scan", 'scan("total", "ann", 5)', "the states after a key; scan() shows the first" },
   { "set_state", 'set_state("x", key, 5)', "sets the state of a key of the operator x" },
   { "delete_state", 'delete_state("x", key)', "deletes it" },
   { "export_state", "export_state(path)", "writes all states to a file; add a name for only one" },
   { "import_state", "import_state(path)", "sets the states that such a file has" },
   { "retry", "retry()", "retries the dead letters; retry { check = true } only tries" },
   { "pause", "pause()", "stops taking input after the current batch" },
   { "resume", "resume()", "takes input again" },
   { "reload", "reload()", 'reloads the script; reload("other.lua") loads another one' },
   { "reload", "reload { rebuild = true }", 'the same with options, such as since = "1h"' },
   { "undo", "undo()", "goes back to the previous version of the script; undo(3) to version 3" },
   { "history", "history()", "the versions of the script" },
   { "mill", "mill.stream{1, 2}", "streams and the script's variables work as in tidemill repl" },
}

--- Run a command that prints its answer. @return nothing, so that the prompt shows nothing more
local function print_answer(f, options, ...)
   local code, text = f(options, ...)
   if code and code ~= 0 then error(text or "the job did not answer", 0) end
   if text then io.stdout:write(text, "\n") end
end

--- Make the prompt's functions that ask the job, by name.
local function make_functions(data)
   local f = {}
   for _, name in ipairs { "errors", "why", "pause", "resume" } do
      f[name] = function(operator)
         print_answer(looking[name], { data = data, operator = operator })
      end
   end
   function f.peek(step, limit)
      print_answer(looking.peek, { data = data, step = step, limit = limit or 10 })
   end
   --- trace(record), trace(record, number of its source), or trace(name of its source, record)
   function f.trace(record, source)
      if type(source) == "string" then record, source = source, record end
      print_answer(looking.trace, { data = data, record = tostring(record), source = source or 1 })
   end
   function f.scan(operator, after, limit)
      print_answer(looking.state, { data = data, operator = operator,
         after = after ~= nil and json.encode(after) or nil, limit = limit or 10 })
   end
   --- explain() runs the script on a sample of its input, in this process.
   function f.explain()
      local now, err = engine.ask(data, "history", { number = 1 })
      if not now then error(err, 0) end
      print_answer(require("tidemill.tools.explain").show, command_script.stored_spec(now))
   end
   function f.history() print_answer(require("tidemill.tools.history").main, { data = data }) end
   return f
end

--- Add a table's options to a command line: {since = "1h", all = true, set = {limit = 5}}.
local function add_options(words, name, given)
   if given ~= nil and type(given) ~= "table" then
      error(('%s: its options must be a table, such as { since = "10m" }'):format(name), 0)
   end
   for _, option in ipairs(public_names(given or {})) do
      local value, word = given[option], "--" .. option:gsub("_", "-")
      if type(value) == "table" then
         for _, one in ipairs(value) do words[#words + 1] = word .. "=" .. tostring(one) end
         for _, inner in ipairs(public_names(value)) do
            words[#words + 1] = ("%s=%s=%s"):format(word, inner, tostring(value[inner]))
         end
      elseif value then
         words[#words + 1] = value == true and word or word .. "=" .. tostring(value)
      end
   end
end

local INTERRUPTED = 130

--- diff() and replay() run the commands of these names in a child process. So do reload() and
--- undo() if they have options.
local function add_commands(f, data, run_unsafe)
   local function run(name, given, code_max, ...)
      local needs_consent = run_unsafe and name ~= "state" and name ~= "retry"
      local words = { name, "--data=" .. data, needs_consent and "--run-unsafe" or nil }
      add_options(words, name, type(given) == "string" and { since = given } or given)
      for _, word in ipairs { ... } do words[#words + 1] = word end
      local code = engine.run_command(words)
      if code == INTERRUPTED then error("stopped", 0) end
      if code > code_max then error(("%s has ended with exit code %d"):format(name, code), 0) end
   end
   local function reload_here(request) print_answer(reload.main, { data = data }, request) end
   edits.add(f, data, run)
   function f.diff(script, given)
      if type(script) == "table" then script, given = nil, script end
      run("diff", given, 1, script and "--", script and tostring(script))
   end
   function f.reload(script, given)
      if type(script) == "table" then script, given = nil, script end
      if script ~= nil and type(script) ~= "string" then
         error('reload: write reload("other.lua"), or reload { rebuild = true }', 0)
      end
      if given == nil then return reload_here { script = script } end
      run("reload", given, 0, script and "--", script)
   end
   function f.undo(number, given)
      if type(number) == "table" then number, given = nil, number end
      if given == nil then return reload_here { stored = number or 2 } end
      run("undo", given, 0, number and tostring(number))
   end
   function f.replay(key, given)
      if key == nil then error('replay: write replay("ann"), or replay("ann", "10m")', 0) end
      run("replay", given, 0, "--key=" .. (type(key) == "string" and key or json.encode(key)))
   end
end

local function has_other_script(world, data)
   local versions = engine.ask(data, "history", {})
   return versions and versions[1] and versions[1].hash ~= world.attached.hash
end

local function step_before(node) return steps.step_of(node.output and node.input or node) end

--- Turn a name, or a stream of the script, into the text by which compile/steps.lua finds a step.
---@param called "past"|"tail"
local function step_of(world, data, called, operator)
   local function refuse(text) error(called .. ": " .. text:gsub("CALLED", called), 0) end
   local variable = type(operator) == "string" and world.attached.streams[operator]
   local node = world:is_stream(operator) and operator.node or variable
   if not node then
      if type(operator) == "string" and operator ~= "" then return operator end
      refuse('write CALLED("operator"), with a step\'s name or a stream of the script')
   end
   if node.id > world.attached.node_count then
      refuse("the job does not have this stream; begin with one of the script's, and add the "
         .. "other steps after past(...)")
   end
   local step = step_before(node)
   if called == "tail" and step.name then return step.name end -- a name outlasts reloads
   if has_other_script(world, data) then
      if variable then return operator end
      refuse("the job has another script than this prompt; attach again, or write the step's name")
   end
   return "#" .. step.id
end

local function warn_about_reloads(data, first_batch)
   local past, changed = engine.past(data), nil
   for i, entry in ipairs(past and past.entries or {}) do
      if i > 1 and entry.kind == "script" and entry.batch > first_batch then
         changed = entry.batch
      end
   end
   if changed then
      engine.log("warn", ("past: these rows are what the present script gives for those batches; "
         .. 'the job has run it since "batch:%.0f"'):format(changed))
   end
end

local function add_variables(world, err)
   local names = public_names(world.attached.streams)
   if not (names[1] and err:find("the job has no step", 1, true)) then return err end
   return ("%s; the script's variables: %s"):format(err, table.concat(names, ", "))
end

local function read_past(world, data, step, since, run_unsafe)
   local found, err = engine.past_rows(data, { since = since, run_unsafe = run_unsafe,
      request = msgpack.encode { steps = steps.ONE .. step } })
   if err == "stopped" then error(err, 0) end
   if not found then
      local advice = err:find("these rows need") and "; take a shorter time, or a later step" or ""
      error("past: " .. add_variables(world, err) .. advice, 0)
   end
   warn_about_reloads(data, found.batch)
   local shape, ending = (found.step or ""):sub(#steps.PREFIX + 1):match("^(%l*)(.*)$")
   return { files = found.files, value = { folder = found.folder, is_wrapped = found.wrapped > 0,
      is_empty = found.rows == 0, shape = shape, has_changes = ending == steps.CHANGES or nil } }
end

local function make_past(world, data, run_unsafe)
   local answers, open = world.attached.answers, world.attached.open
   local stream_of = assert(load("return " .. job_answers.PAST_STREAM, "=past", "t", world.env))()
   return function(operator, since)
      if since ~= nil and type(since) ~= "string" then
         error('past: the time must be a string, such as "10m" or "2026-03-01 14:00"', 0)
      end
      local step = step_of(world, data, "past", operator)
      local question = step .. "\n" .. (since or "all")
      collectgarbage() -- removes the files of rows that nothing needs
      local answer = answers:find_past(question) or read_past(world, data, step, since, run_unsafe)
      answer.question, open[answer.files] = question, true
      answers:add("past", answer)
      return stream_of(world.job, answer.value)
   end
end

local function make_tail(world, data, run_unsafe)
   return function(operator, count)
      if count ~= nil and not (type(count) == "number" and count >= 1 and count % 1 == 0) then
         error('tail: the number of rows must be 1 or more, as in tail("name", 5)', 0)
      end
      local step, left = step_of(world, data, "tail", operator), count or math.huge
      local function print_rows(lines)
         for line in lines:gmatch("[^\n]+") do
            if left == 0 then break end
            printing.line(line)
            left = left - 1
         end
         return io.stdout:flush() and left > 0
      end
      local why, err = engine.tail(data, { request = msgpack.encode { steps = steps.ONE .. step },
         run_unsafe = run_unsafe, is_for_one_script = step:find("^#") ~= nil }, print_rows)
      if not why then
         local lacks_past = err:find("no past") or err:find("cluster")
         error("tail: " .. add_variables(world, err) .. (lacks_past
            and ". tail needs the past; peek() shows a step's latest rows without it" or ""), 0)
      elseif why == "ended" then
         engine.log("info", "tail: the job has stopped, and all its rows were shown")
      end
   end
end

--- Make the spec of a version of the script, as the job's `history` describes it.
---@param version table
---@param run_unsafe boolean?
---@return table spec
local function spec_of(version, run_unsafe)
   local spec = command_script.stored_spec(version)
   forked.adapt(spec, { is_again = true, has_consent = run_unsafe }, { time_ms = version.time })
   return spec
end

--- If the script cannot be loaded, the prompt opens without the script's variables.
local function open_world(data, run_unsafe, attached)
   local now, err = engine.ask(data, "history", { number = 1 })
   local ok, world = pcall(function()
      if not now then error(err, 0) end
      local spec = spec_of(now, run_unsafe)
      for name in pairs(playground.OVERRIDES) do spec.overrides[name] = nil end
      attached.hash = now.hash
      return playground.new(spec, nil, nil, attached)
   end)
   if ok then return world end
   engine.log("info", "the script's variables are not here: " .. tostring(world))
   local module = now and now.text:match("require[%s(]*[\"'](tidemill[%w.]*)")
   return playground.new(nil, nil, nil, attached, editions.NUMBERS[module])
end

--- The script's variables whose streams past() takes by name. A step of that name comes first.
local function find_streams(world)
   local streams = {}
   for name, value in next, world.env do
      streams[name] = world:is_stream(value) and value.node or nil
   end
   for _, node in ipairs(world.job.nodes) do
      if node.name then streams[node.name] = nil end
   end
   return streams
end

--- Append `_` to each variable of the script that has the name of a function of the prompt.
---@return string Lua text that does the same renaming
local function make_room(world, names)
   local text = ""
   for _, name in ipairs(names) do
      local value = rawget(world.env, name)
      if value ~= nil and not world.commands[value] then
         world.env[name .. "_"], text = value, ("%s%s_ = %s "):format(text, name, name)
         engine.log("info", ("the script's %s is %s_ here"):format(name, name))
      end
   end
   return text
end

local function help(name)
   local lines, is_all = {}, name == nil or name == ""
   for _, topic in ipairs(HELP) do
      if is_all or name == topic[1] then
         lines[#lines + 1] = ("%-24s%s"):format(topic[2], topic[3])
      end
   end
   return (is_all or lines[1]) and lines or session_commands.help(name)
end

-- After these, the same entry must see the job's new state.
local CHANGING = { "set_state", "delete_state", "import_state", "retry", "reload", "undo" }

--- @return table<string, function>
local function all_functions(world, data, how)
   local f = make_functions(data)
   local reader = reader_module.new {
      data = engine.real_path(data) or data, folder = world.attached.folder,
      spec_of = function(version) return spec_of(version, how.run_unsafe) end,
   }
   add_commands(f, data, how.run_unsafe)
   questions.add(f, world, data, reader)
   f.past = make_past(world, data, how.run_unsafe)
   f.tail = make_tail(world, data, how.run_unsafe)
   for _, name in ipairs(CHANGING) do
      local change = f[name]
      f[name] = function(...)
         reader:release()
         return change(...)
      end
   end
   edits.refuse_in_cluster(f, reader)
   return f
end

--- @param data string the job's data directory
--- @param how table? {folder = the job's working folder, run_unsafe =}
--- @return table the world of tools/prompt.lua
function M.new(data, how)
   how = how or {}
   local is_elsewhere = how.folder and how.folder ~= "" and how.folder ~= engine.real_path(".")
   local attached = { answers = job_answers.new(), folder = is_elsewhere and how.folder or nil,
      open = setmetatable({}, { __mode = "k" }) }
   local world = open_world(data, how.run_unsafe, attached)
   attached.streams, attached.node_count = find_streams(world), #world.job.nodes
   local f = all_functions(world, data, how)
   local names = public_names(f)
   local renaming = make_room(world, names)
   function attached.text() return renaming .. attached.answers:text(names) end
   for _, name in ipairs(names) do world.env[name], world.commands[f[name]] = f[name], true end
   world.help = help
   world:add_command("help", function(_, about) return help(world:topic_of(about)) end)
   world:add_command("run", function() error("the job runs already; reload() changes it", 0) end)
   local reference_topics = world.topics
   function world.topics()
      local topics = reference_topics()
      for _, topic in ipairs(HELP) do topics[#topics + 1] = topic[1] end
      return topics
   end
   return world
end

--- `tidemill attach JOB`
---@param options table data, execute, plain, run_unsafe
---@return integer exit code, string? message
function M.main(options)
   local status, err, code = engine.ask(options.data, "status", {})
   if not status then return code, err end
   engine.log("info", ("%s runs %s, at batch %.0f. ? lists the commands"):format(status.job,
      status.script, status.epoch))
   local world = M.new(options.data, { folder = status.folder, run_unsafe = options.run_unsafe })
   -- From here on, a warning says that an answer is doubtful, so -q must not hide it.
   if options.quiet or options.log_level == "error" then
      engine.log_as("warn", options.log_format)
   end
   code = repl.converse(world, options)
   for files in pairs(world.attached.open) do files:close() end
   return code
end

return M
