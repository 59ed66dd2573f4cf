--- Golden cases are plain text: what a user writes, and what the user sees.
---
---     == words are counted in each batch
---     lines:flat_map(mill.words):count_by_value():to_stdout()
---     -- batch
---     a b a
---     -- expect
---     ["a",2]
---     ["b",1]
---
--- After the name comes the script: an expression on `lines` (a text source), `events` (lines of
--- JSON, as views), `values` (a queue of Lua values) or `job`, or several statements that end with
--- `return job`. Then sections:
---
---     -- options batch = "5s", on_error = "skip"   options of mill.job (one line)
---     -- edition 2        the script requires "tidemill.v2"; above the first case: in all cases
---     -- state 1          what the first operator with states begins with, in that version of
---                         their form: {key, value} in each line
---     -- batch            lines of text; with `values`: one Lua value in each line
---     -- source 2         records of the job's second source for the same batch
---     -- expect           JSON rows of the first output since the last expect, in any order
---     -- expect 2         ... of the second output
---     -- expect in order  ... in order
---     -- dead             all dead letters of the case: "operator: reason" in each line
---     -- late             all late records: "operator: record" in each line
---     -- keep open        windows that are open after the last batch stay open
---     -- dead records     all dead letters: "operator: record", or key and values, as JSON
---     -- error            the script or the job fails, and the message contains these lines
---
--- A case with one of these sections is a rehearsal, with a temporary folder:
---
---     -- restart          the job stops and starts again; with the script in this section, if any
---     -- reload           the script in this section takes over with the next batch
---     -- file NAME        the lines of a file; or `-- file NAME = "a Lua string"`
---     -- append NAME      more lines of it
---     -- run              in place of batches: like `tidemill run --once`, with real sources of
---                         files; with the script in this section, if any
---     -- warns            a part of each warning since the last `-- warns`; no lines: no warning
---     -- says             parts of messages since the last restart, reload or run
---
--- `restart`, `reload` and `run` take options such as --drop-state NAME, and `-- options` and
--- `-- edition` may follow them. In a case that has one of them, `-- error` is about the section
--- before it, and the case goes on.
--- `-- no restarts: REASON` exempts a case from the restarts of --restarts.
--- docs/reference/testing.md has the exact rules.
---
--- For many records or rows, write expressions. Each line after `-- batch for i = 1, 9000` gives
--- one record for each i. Each line after `-- expect for i = 1, 9000` gives a row, as a string of
--- JSON.
---
--- Lines that begin with # are comments.
local editions = require "tidemill.api.editions"
local engine = require "tidemill.engine"
local folder = require "tidemill.tools.cases.folder"
local launch_module = require "tidemill.tools.launch"
local plans = require "tidemill.compile.plan"
local rehearsal = require "tidemill.tools.cases.rehearsal"
local values = require "tidemill.values.values"

local M = {}

local STARTS = { run = true, restart = true, reload = true } -- sections that may have a script
local MESSAGES = { error = true, warns = true, says = true }
local CHOICES = { ["--drop-state"] = true, ["--reset-state"] = true, ["--keep-state"] = true,
   ["--reset-time"] = true, ["--was"] = true, ["--reread"] = true, ["--skip-file"] = true }

local function has_starts(has) return has.run or has.restart or has.reload end

local function fail(case, format, ...)
   error(("%s:%d: " .. format):format(case.path, case.line, ...), 0)
end

local function line_of(case, section) return ("%s:%d"):format(case.path, section.line) end

local function check_blank(path, number, line)
   local word = line:match("^%-%-(expect)%f[%s%z]") or line:match("^%-%-(batch)%s*$")
   if not word then return end
   engine.log("warn", ("%s:%d: this line begins no section; write -- %s")
      :format(path, number, word))
end

---@param head string? of a section
---@return integer? number
local function edition_in(head) return tonumber((head or ""):match("^edition ([12])$")) end

--- Cut a file into cases.
---@return table? list of {path=, line=, name=, script=, sections=}
---@return string? err
function M.parse(path, text)
   local list, case, section, number, edition = {}, nil, nil, 0, nil
   for line in (text .. "\n"):gmatch("([^\n]*)\n") do
      number = number + 1
      local name, head = line:match("^==%s*(.+)$"), line:match("^%-%- (.+)$")
      check_blank(path, number, line)
      if name then
         case = { path = path, line = number, name = name, script = {}, sections = {},
            edition = edition }
         list[#list + 1] = case
         section = nil
      elseif line:match("^#") then -- luacheck: ignore 542
      elseif not case then
         if edition_in(head) then
            edition = edition_in(head)
         elseif line ~= "" then
            return nil, ("%s:%d: a case begins with == NAME"):format(path, number)
         end
      elseif head then
         section = { head = head, line = number }
         table.insert(case.sections, section)
      elseif section then
         table.insert(section, line)
      else
         table.insert(case.script, line)
      end
   end
   for _, c in ipairs(list) do
      for _, s in ipairs(c.sections) do
         -- Empty lines at the end of a section separate cases; they are not records.
         while s[#s] == "" do s[#s] = nil end
      end
   end
   return list
end

local function make_script(script)
   local body, options = script.script, script.options
   local statements = body:match("return%s+job%s*$") and body or body .. "\nreturn job"
   return table.concat({
      ("local mill = require %q"):format(editions.MODULES[script.edition or 1]),
      ('local job = mill.job("case", {%s})'):format(options),
      body:match("%f[%w_]lines%f[^%w_]") and 'local lines = job:text_file_stream("lines")' or "",
      body:match("%f[%w_]events%f[^%w_]")
         and 'local events = job:file_stream("events", {format = "json"})' or "",
      body:match("%f[%w_]values%f[^%w_]") and "local values = job:queue_stream({})" or "",
      statements,
   }, " ")
end

local function object() return setmetatable({}, values.OBJECT) end

local HELPERS = { null = values.null, object = object } -- `mill` in the line of a section

---@return function chunk takes HELPERS and the value of the variable
local function load_line(case, section, line, variable)
   local chunk, err = loadstring(("local mill, %s = ... return %s"):format(variable or "_", line))
   if not chunk then fail(case, "line %d: %s", section.line, err) end
   return chunk
end

local function read_value(case, section, line)
   return load_line(case, section, line)(HELPERS)
end

--- Evaluate the expressions of a section whose head ends with "for NAME = FIRST, LAST".
---@return table section with the results in `values`; another section is returned as it is
local function expand(case, section)
   local head, variable, first, last = section.head:match("^(.-)%s*for (%w+) = (%d+), (%d+)$")
   if not head then return section end
   local chunks, list = {}, {}
   for n, line in ipairs(section) do chunks[n] = load_line(case, section, line, variable) end
   for i = tonumber(first), tonumber(last) do
      for _, chunk in ipairs(chunks) do list[#list + 1] = chunk(HELPERS, i) end
   end
   return { head = head, line = section.line, values = list }
end

--- Add a section's records to a batch: {records of the first source, of the second, ...}.
local function read_records(case, plan, section, batch, source)
   if not plan.sources[source] then fail(case, "there is no source %d", source) end
   local records = section.values or {}
   local is_text = plans.is_text(plan.sources[source])
   for i, line in ipairs(section) do
      records[i] = is_text and line or read_value(case, section, line)
   end
   batch[source] = records
end

--- "operator: reason" for a dead letter, without line numbers.
local function describe_letter(operator, json)
   local reason = json:match('"reason":"(.-[^\\])"') or "?"
   return ("%s: %s"):format(operator, (reason:gsub("^case:%d+: ", "")))
end

--- "operator: record" for a dead letter, or its key and values.
local function describe_record(operator, json)
   local record = json:match('"record":(.*)}$') or json:match('("key":.*)}$') or "?"
   return ("%s: %s"):format(operator, record)
end

--- Dead letters and late records come like the rows of two more outputs, in this order.
local function letters_of(rows, describe)
   local list = {}
   for i, json in ipairs(rows or {}) do
      list[i] = describe(json:match('"operator":"([^" ]+)') or "?", json)
   end
   return list
end

--- "expect", "expect in order", "expect 2", "expect in order 2".
---@return string? kind, integer output
local function read_expect(head)
   local kind, output = head:gsub("^expect in order", "expect_in_order")
      :match("^(expect[%l_]*)%s*(%d*)$")
   if kind ~= "expect" and kind ~= "expect_in_order" then return nil end
   return kind, tonumber(output) or 1
end

--- "file NAME" or "append NAME", perhaps with "= EXPRESSION".
local function file_step(case, section)
   local kind, name, rest = section.head:match("^(%l+) (%S+)%s*(.*)$")
   local lines, expression = section.values or section, rest and rest:match("^= (.+)$")
   local bytes = rest == "" and table.concat(lines, "\n") .. (lines[1] and "\n" or "")
      or expression and not lines[1] and read_value(case, section, expression)
   if type(bytes) ~= "string" then
      fail(case, "line %d: a file needs a name, and then either lines or = and a Lua string",
         section.line)
   end
   return { kind = kind, name = name, bytes = bytes }
end

--- "run", "restart" or "reload", with options of that command.
local function start_step(case, section)
   local next_word = section.head:gmatch("%S+")
   local step = { kind = next_word(), options = section.options, edition = section.edition,
      script = section[1] and table.concat(section, "\n") }
   for word in next_word do
      local name = CHOICES[word] and next_word()
      if name then
         step.choices = step.choices or {}
         table.insert(step.choices, { word, name })
      elseif word == "--keep-open" and step.kind == "run" then
         step.keep_open = true
      else
         fail(case, "line %d: %s %s", section.line, word,
            CHOICES[word] and "needs a name" or "is not an option of -- " .. step.kind)
      end
   end
   return step
end

--- The step of a section that only a rehearsal has; or nil.
local function rehearsed_step(case, section)
   local word = section.head:match("^%S*")
   local step = STARTS[word] and not section.values and start_step(case, section)
      or (word == "file" or word == "append") and file_step(case, section)
      or MESSAGES[section.head] and { kind = word, lines = section.values or section }
   if step then step.line = line_of(case, section) end
   return step
end

--- If the script may change, the rehearsal checks this later.
local function check_output(case, plan, outline, output)
   if not (has_starts(outline.has) or plan.outputs[output]) then
      fail(case, "there is no output %d", output)
   end
end

---@param plan table? of the first script; nil in a case with `-- run`
local function steps_of(case, plan, outline)
   local steps = {}
   for _, written in ipairs(outline.steps) do
      local section = expand(case, written)
      local rehearsed = rehearsed_step(case, section)
      local source = section.head:match("^source (%d+)$")
      local expect, output = read_expect(section.head)
      if rehearsed then
         table.insert(steps, rehearsed)
      elseif section.head == "batch" then
         table.insert(steps, { batch = plans.new_batch(plan) })
         read_records(case, plan, section, steps[#steps].batch, 1)
      elseif source and steps[#steps] and steps[#steps].batch then
         read_records(case, plan, section, steps[#steps].batch, tonumber(source))
      elseif expect then
         check_output(case, plan, outline, output)
         table.insert(steps, {
            expect = expect, output = output, rows = section.values or section,
            is_json = true, line = line_of(case, section),
         })
      elseif not section.head:match("^dead") and section.head ~= "late" then
         fail(case, "unknown section %q", section.head)
      end
   end
   return steps
end

local function check_error(wanted, err)
   if not err then return "it should have failed" end
   for _, line in ipairs(wanted) do
      if not err:find(line, 1, true) then
         return ("the message\n  %s\ndoes not contain\n  %s"):format(err, line)
      end
   end
end

local DESCRIBES = { ["dead"] = describe_letter, ["dead records"] = describe_record }

local function check_letters(case, sections, came, tester)
   local wanted = {}
   for _, section in ipairs(sections) do
      local lines = expand(case, section)
      if lines.head:match("^dead") then
         local describe = DESCRIBES[lines.head]
         if not describe then fail(case, "unknown section %q", section.head) end
         wanted[describe] = wanted[describe] or {}
         for _, line in ipairs(lines.values or lines) do table.insert(wanted[describe], line) end
      end
   end
   if next(wanted) == nil then wanted[describe_letter] = {} end
   for describe, lines in pairs(wanted) do
      local letters = letters_of(came, describe)
      local diff = tester.difference(lines, letters, false)
      if diff then return "dead letters differ (- expected, + actual):\n" .. diff end
   end
end

local function check_late(case, sections, came, tester)
   local wanted = {}
   for _, section in ipairs(sections) do
      local lines = expand(case, section)
      if lines.head == "late" then wanted = lines.values or lines end
   end
   local diff = tester.difference(wanted, letters_of(came, describe_record), false)
   return diff and "late records differ (- expected, + actual):\n" .. diff
end

--- Give the job the states of the `state` sections.
local function give_states(case, launch, plan, tester)
   for _, section in ipairs(case.sections) do
      local version = section.head:match("^state (%d+)$")
      if version then
         local states = {}
         for i, line in ipairs(section) do states[i] = read_value(case, section, line) end
         launch_module.add_initial(launch, tester.find_state(plan),
            { initial = states, version = tonumber(version), line = "case:" .. section.line })
      end
   end
end

---@return userdata launch, table plan, table spec
local function prepare(script, workers)
   local spec = { path = "case", text = make_script(script), is_offline = true,
      overrides = { workers = tostring(workers) } }
   local launch, plan = launch_module.prepare(spec)
   return launch, plan, spec
end

local function first_words(case)
   local has = {}
   for _, section in ipairs(case.sections) do has[section.head:match("^%S*")] = true end
   if has.run and (has.batch or has.restart or has.reload or has.state) then
      fail(case, "a case with -- run reads files; it has no batch, restart, reload or state")
   end
   return has
end

--- Refuse sections that would have no effect where they stand.
local function check_order(case, has)
   local has_unstored_states, unread = has.state, nil
   for _, section in ipairs(case.sections) do
      local word = section.head:match("^%S*")
      if section.head == "says" and #section == 0 then
         fail(case, "line %d: -- says needs the text of a message", section.line)
      elseif STARTS[word] and has_unstored_states then
         fail(case, "line %d: the states are stored by the first -- batch, so put one before this",
            section.line)
      elseif word == "expect" and unread then
         fail(case, "line %d: nothing reads this file before -- expect; add -- run or -- batch",
            unread.line)
      end
      if word == "batch" then has_unstored_states, unread = false, nil end
      if word == "file" or word == "append" then unread = section end
      if STARTS[word] then unread = nil end
   end
end

--- Warnings about a case wait for its end, since a rehearsal takes the log as the job's messages.
local function warn(outline, line, text) table.insert(outline.warnings, line .. ": " .. text) end

--- Check the error of a script that does not load.
local function check_load_error(case, outline, err)
   if not outline.error then return err end
   for _, section in ipairs(outline.steps) do
      if read_expect(section.head) and #section > 0 then
         warn(outline, line_of(case, section),
            "these rows are not compared: the script fails as it loads")
      end
   end
   return check_error(outline.error, err)
end

--- Take out the sections that apply to the whole case.
---@return table {has = set of the sections' first words, first = its script, steps = the other
--- sections, error =, keep_open =, is_exempt =, warnings =}
local function outline_of(case)
   local has = first_words(case)
   check_order(case, has)
   local first = { script = table.concat(case.script, "\n"), options = "", edition = case.edition }
   local outline = { has = has, first = first, steps = {}, warnings = {} }
   local latest = first
   for _, section in ipairs(case.sections) do
      local head = section.head
      if STARTS[head:match("^%S*")] then latest = section end
      if head:find("^options%s+.") then
         latest.options = head:match("^options%s+(.+)$")
      elseif edition_in(head) then
         latest.edition = edition_in(head)
      elseif head == "keep open" then
         outline.keep_open = true
      elseif head:find("^no restarts: %S") then
         outline.is_exempt = true
      elseif head == "error" and not has_starts(has) then
         outline.error = outline.error or section
      elseif not head:find("^state %d+$") then
         table.insert(outline.steps, section)
      end
   end
   return outline
end

--- Write the files that come before all other steps, since the script may need them to load.
local function write_first_files(case, sections, root)
   while sections[1] and sections[1].head:find("^file ") do
      local step = file_step(case, expand(case, table.remove(sections, 1)))
      local err = folder.write(root, step.name, step.bytes)
      if err then fail(case, "%s", err) end
   end
end

--- In v2, each row must be compared. The case's last script decides.
---@param case table
---@param came table by output, the rows that no step has compared
---@return string? err
local function check_all_compared(case, came)
   local number = case.edition
   for _, section in ipairs(case.sections) do number = edition_in(section.head) or number end
   local place = { line = line_of(case, case), job = { edition = editions.new(number) } }
   for output = 1, table.maxn(came) do
      local row = (came[output] or {})[1]
      if row and editions.follows("uncompared_rows", place) then
         return ("output %d has rows that are not compared, such as %s; end the case with -- "
            .. "expect%s"):format(output, row, output > 1 and " " .. output or "")
      end
   end
end

--- Warn of the rows that an output has emitted after its last `-- expect`.
local function warn_of_unchecked_rows(outline, steps, came)
   local is_seen = {}
   for i = #steps, 1, -1 do
      local output = steps[i].expect and steps[i].output
      if output and not is_seen[output] and came[output] and came[output][1] then
         is_seen[output] = true
         warn(outline, steps[i].line, "later rows of this output are not compared; end the "
            .. "case with -- expect" .. (output > 1 and " " .. output or ""))
      end
   end
end

---@param root string? the case's folder; without one, the case is no rehearsal
---@return string? what went wrong
local function run_in(root, case, outline, settings, tester)
   write_first_files(case, outline.steps, root)
   local ok, launch, plan, spec
   if not outline.has.run then
      ok, launch, plan, spec = pcall(prepare, outline.first, settings.workers)
      if not ok then return check_load_error(case, outline, tostring(launch)) end
      give_states(case, launch, plan, tester)
   end
   local steps = steps_of(case, plan, outline)
   local run_options = setmetatable({ keep_open = outline.keep_open }, { __index = settings.run })
   local err, came, letters
   if root then
      err, letters, came = rehearsal.run({
         root = root, current = outline.first, prepare = prepare, text_of = make_script,
         loaded = launch and { launch, plan, spec }, run_options = run_options, has = outline.has,
         workers = settings.workers, restarts = settings.restarts and not outline.is_exempt,
         tester = tester,
      }, steps)
   else
      err, came = tester.run_steps(launch, plan, steps, run_options)
      letters = came and { came[#plan.outputs + 1], came[#plan.outputs + 2] }
      came = came and { unpack(came, 1, #plan.outputs) }
   end
   if outline.error then return check_error(outline.error, err) end
   err = err or check_all_compared(case, came)
   if err then return err end
   warn_of_unchecked_rows(outline, steps, came)
   return check_letters(case, outline.steps, letters[1], tester)
      or check_late(case, outline.steps, letters[2], tester)
end

---@return string? what went wrong
local function run_outline(case, outline, settings, tester)
   local has = outline.has
   local has_files = has.file or has.append or has.run or false
   if not (settings.restarts or has_files or has_starts(has) or has.warns or has.says) then
      return run_in(nil, case, outline, settings, tester)
   end
   if outline.error and (has.warns or has.says) then
      fail(case, "-- error ends this case before its messages are compared; use -- run")
   end
   engine.keep_log()
   local err = folder.with(has_files, function(root)
      return run_in(root, case, outline, settings, tester)
   end)
   engine.release_log()
   return err
end

--- Run a case. @return string? what went wrong
function M.run(case, settings, tester)
   local outline = outline_of(case)
   local err = run_outline(case, outline, settings, tester)
   for _, warning in ipairs(outline.warnings) do engine.log("warn", warning) end
   return err
end

return M
