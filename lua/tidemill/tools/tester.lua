--- Tests of jobs: job:test in scripts, and golden cases. `tidemill test` runs both.
---
--- A test is a list of steps: input, advance, expect. First its function runs and notes the steps
--- (tester/steps.lua). Then the job runs once through all batches, with a virtual clock and its
--- store in memory, and each expect is compared with what came since the one before it.
local abi = require "tidemill.abi"
local cases = require "tidemill.tools.cases"
local checks = require "tidemill.tools.tester.checks"
local collections = require "tidemill.values.collections"
local command_script = require "tidemill.tools.command_script"
local engine = require "tidemill.engine"
local launch_module = require "tidemill.tools.launch"
local long_literals = require "tidemill.api.long_literals"
local messages = require "tidemill.values.messages"
local plans = require "tidemill.compile.plan"
local printing = require "tidemill.tools.printing"
local reports_module = require "tidemill.tools.tester.reports"
local json = require("tidemill.values.records").json
local rows_module = require "tidemill.tools.tester.rows"
local rules = require "tidemill.compile.rules"
local script_module = require "tidemill.compile.script"
local steps_module = require "tidemill.tools.tester.steps"
local test_file = require "tidemill.tools.tester.test_file"
local values = require "tidemill.values.values"

local ffi, C = abi.ffi, abi.C

local M = {}

M.find_state, M.difference = steps_module.find_state, rows_module.difference
M.name_of, M.load_tests, M.write_head = steps_module.name_of, test_file.load, test_file.write_head

--- @param before integer how many records the source's earlier batches have
local function pack_batch(b, source, batch, before)
   if source.node.messages then
      messages.pack(b, batch, source.node.messages.topic, before)
   elseif source.node.options.framing then
      messages.pack(b, batch, "", before)
   elseif source.node.has_requests and plans.is_lines(source) then
      messages.pack_requests(b, batch)
   elseif plans.is_text(source) then
      for _, record in ipairs(batch) do
         local line = plans.is_lines(source) and record .. "\n" or record
         C.mill_json_raw(b, line, #line)
      end
   else
      C.mill_pack_array(b, #batch)
      for _, record in ipairs(batch) do values.pack(b, record, 1) end
   end
end

--- Give the engine the batches of all steps.
local function add_batches(launch, plan, steps)
   local b, counts = ffi.cast("struct buffer *", launch:value()), {}
   for _, step in ipairs(steps) do
      for source, batch in ipairs(step.batch or {}) do
         C.mill_buffer_clear(b)
         pack_batch(b, plan.sources[source], batch, counts[source] or 0)
         counts[source] = (counts[source] or 0) + #batch
         launch:add_batch(source)
      end
   end
end

--- Return the reason of the first dead letter that reports a broken rule (compile/rules.lua).
local function find_broken_rule(letters)
   local at = letters:find(rules.BEGINS, 1, true)
   if not at then return nil end
   for line in letters:gmatch("[^\n]+") do
      local letter = json.decode(line)
      if letter.reason:find(rules.BEGINS, 1, true) then
         return ("%s: %s"):format(letter.operator, letter.reason)
      end
   end
end

--- Run one batch and add its rows to `came`. @return string? what went wrong
local function run_batch(launch, came, letters)
   local rows, time_or_error = launch:step()
   if not rows then return time_or_error end
   local broken = find_broken_rule(rows[letters] or "")
   if broken then return broken end
   for output, text in pairs(rows) do
      if output == letters and came.skips_errors then output = "skipped" end
      came[output] = came[output] or {}
      for line in text:gmatch("([^\n]*)\n") do
         table.insert(came[output], line)
         if came.tables[output] then came.tables[output]:add(line) end
      end
   end
end

local function run_step(launch, step, came, output_count)
   if step.batch then return run_batch(launch, came, output_count + 1) end
   if step.restart then return launch:restart() end
   if step.take then
      local rows = {}
      for output = 1, output_count do rows[output], came[output] = came[output], nil end
      return step.take(rows)
   end
   local check = step.expect == "expect_table" and checks.table or step.expect and checks.rows
      or step.letters and checks.letters or checks.state
   return check(launch, step, came, output_count)
end

--- Run the batches and compare. @param skips_errors boolean? failed records leave no dead letters
---@return string? what went wrong, table rows by output
local function run_steps(launch, plan, steps, run_options, skips_errors)
   add_batches(launch, plan, steps)
   local ok, why = pcall(launch.open, launch, run_options)
   if not ok then return tostring(why) end
   local came = { skips_errors = skips_errors, operators = plan.operators,
      tables = checks.new_tables(launch, plan, steps) }
   local err
   for _, step in ipairs(steps) do
      ok, err = pcall(run_step, launch, step, came, #plan.outputs)
      if not ok then err = step.line and ("%s: %s"):format(step.line, err) or tostring(err) end
      if err then break end
   end
   launch:close()
   return err, came
end
M.run_steps, M.add_batches, M.check_rows = run_steps, add_batches, checks.rows

--- Prepare the job of a test, and let the test note its steps.
---@param test integer|table its number in the script, or a test of another file
---@return userdata launch, table plan, table t
local function begin_test(spec, test)
   spec.fingerprint, spec.is_running = nil, nil
   local launch, plan = launch_module.prepare(spec)
   local t = steps_module.new(plan, plan.options.batch)
   test = plan.job.tests[test] or test
   local ok, err = engine.call_loader(function() test.run(t) end, tostring)
   if not ok then error(err, 0) end
   for _, given in ipairs(t.states) do launch_module.add_initial(launch, given.stage, given) end
   return launch, plan, t
end

--- Run the checks that methods of rooms have added to a test.
---@param spec table
---@param list { run: (fun(tools: tidemill.TestTools): string?), line: string }[]
---@return string? err
local function run_checks(spec, list)
   ---@class tidemill.TestTools
   local tools = { call = engine.call_loader, clock = engine.clock, allowed = spec.allowed,
      control = ffi.new("struct mill_control"), unmatched = rows_module.unmatched }
   function tools.note(text) printing.line("# " .. text) end
   --- Run the script again, with new globals and modules. Returns its plan.
   function tools.load()
      return script_module.plan { path = spec.path, text = spec.text, modules = spec.modules,
         args = spec.args, overrides = spec.overrides, allow = spec.allow, is_offline = true,
         read_file = spec.read_file, control = tools.control }
   end
   for _, one in ipairs(list) do
      local err = one.run(tools)
      if err then return ("%s: %s"):format(one.line, err) end
   end
end

--- Run one test of a script.
---@param change_steps function? gets the steps before they run
---@return string? what went wrong
local function run_test(spec, test, run_options, change_steps)
   local launch, plan, t = begin_test(spec, test)
   local skips_errors = plan.options.on_error == "skip"
   if t.breaks_rules or skips_errors or next(t.given_answers) then
      spec.answers = t.given_answers
      -- A function that breaks a rule says so in a dead letter.
      spec.is_tested = not t.breaks_rules
      spec.overrides.on_error = skips_errors and "dead_letter" or nil
      launch, plan, t = begin_test(spec, test)
   end
   local failure = run_checks(spec, t.checks)
   if failure then return failure end
   if change_steps then change_steps(t.steps) end
   run_options.mode = t.is_live and "live_test" or "test"
   local err = run_steps(launch, plan, t.steps, run_options, skips_errors)
   run_options.mode = "test"
   if not err and t.unread_line then
      engine.log("warn", ("%s: no batch reads this input, since no t:advance() follows")
         :format(t.unread_line))
   end
   return err
end

M.run_test = run_test

--- The options of a job in a test: those that are given, and the number of workers.
function M.overrides_of(given, workers)
   return collections.merged(given, { workers = tostring(workers) })
end

local function spec_of(path, text, settings)
   return { path = path, text = text, args = settings.args, allow = settings.allow,
      is_tested = true, is_offline = true, overrides = { workers = tostring(settings.workers) } }
end

--- Whether a test is to run: a filter is a substring of its name, a Lua pattern, or its label.
local function is_wanted(filters, name, label)
   for _, filter in ipairs(filters) do
      local ok, found = pcall(string.find, name, filter)
      if ok and found or name:find(filter, 1, true) or label == filter then return true end
   end
   return #filters == 0
end

--- Run a test if it is wanted, and report how it went.
local function check(settings, path, name, label, f)
   settings.found = settings.found + 1
   if not is_wanted(settings.filters, name, label) then return end
   local begun = engine.clock()
   local ok, err = pcall(f)
   settings.reports.add { file = path, name = name, label = label,
      err = not ok and tostring(err) or err or nil, seconds = engine.clock() - begun }
end

--- Report a file whose tests cannot run as one failed test.
local function refuse(settings, path, err)
   settings.reports.add { file = path, name = path, label = path, err = err, seconds = 0 }
end

local function run_script(path, text, settings)
   local spec = spec_of(path, text, settings)
   local ok, err, plan = pcall(launch_module.prepare, spec)
   if not ok then return refuse(settings, path, err) end
   for _, warning in ipairs(long_literals.warnings(spec)) do engine.log("warn", warning) end
   local missing = #plan.job.tests > 0 and launch_module.missing_files(plan, spec, true)
   if missing then return refuse(settings, path, missing) end
   if #plan.job.tests == 0 and not settings.if_any and #settings.filters == 0 then
      refuse(settings, path, "the script has no tests (job:test)")
   end
   for i, test in ipairs(plan.job.tests) do
      check(settings, path, test.name, ("%s: %s"):format(path, test.name), function()
         return run_test(spec_of(path, text, settings), i, settings.run)
      end)
   end
end

--- Run the tests of a file that names its script. The command's --set wins over the file's.
local function run_test_file(path, text, head, settings)
   local script, err = launch_module.read_file(head.script)
   if not script then return refuse(settings, path, err) end
   local ok, tests = pcall(test_file.load, path, text)
   if not ok then return refuse(settings, path, tests) end
   if #tests == 0 and not settings.if_any and #settings.filters == 0 then
      refuse(settings, path, "the file has no tests (job:test)")
   end
   for name, value in pairs(settings.args) do head.args[name] = value end
   for _, test in ipairs(tests) do
      check(settings, path, test.name, ("%s: %s"):format(path, test.name), function()
         local spec = spec_of(head.script, script, settings)
         spec.args, spec.overrides = head.args, M.overrides_of(head.overrides, settings.workers)
         return run_test(spec, test, settings.run)
      end)
   end
end

local function run_cases(path, text, settings)
   local list, err = cases.parse(path, text)
   if not list then return refuse(settings, path, err) end
   if #list == 0 and not settings.if_any and #settings.filters == 0 then
      refuse(settings, path, "the file has no cases (== NAME)")
   end
   for _, case in ipairs(list) do
      check(settings, path, case.name, ("%s:%d: %s"):format(path, case.line, case.name), function()
         return cases.run(case, settings, M)
      end)
   end
end

local function run_file(path, settings)
   if engine.is_folder(path) then
      return refuse(settings, path, ("is a folder; name its files: %s/*.lua"):format(path))
   end
   local text, err = launch_module.read_file(path)
   if not text then return refuse(settings, path, err) end
   local head = test_file.read_head(path, text)
   if head then return run_test_file(path, text, head, settings) end
   return (path:match("%.case$") and run_cases or run_script)(path, text, settings)
end

--- @return table? settings, string? err
local function read_settings(given)
   local command, err = command_script.make_spec({ set = given.set or {}, option = {},
      allow = given.allow or {} }, "")
   if not command then return nil, err end
   local junit
   if given.junit then
      junit, err = io.open(given.junit, "wb") -- before the tests, which may take long
      if not junit then return nil, "--junit " .. err end
   end
   local run = { mode = "test", jit_off = given.jit == "off" }
   return {
      args = command.args, allow = command.allow, junit = junit,
      workers = given.workers, if_any = given.if_any, filters = given.filter or {}, found = 0,
      reports = reports_module.new(given), run = run, restarts = given.restarts,
   }
end

--- The command `tidemill test`.
function M.main(given)
   engine.dismiss_doubts()
   local settings, err = read_settings(given)
   if not settings then
      engine.log("error", err)
      return 2
   end
   for _, path in ipairs(given.files) do run_file(path, settings) end
   local reports = settings.reports
   local failed = reports.finish()
   if settings.junit then
      settings.junit:write(reports_module.junit(reports.list))
      settings.junit:close()
   end
   if #reports.list == 0 and #settings.filters > 0 then
      engine.log("error", ("no test name contains %s; there %s %d"):format(
         table.concat(settings.filters, " or "), settings.found == 1 and "is" or "are",
         settings.found))
      return 2
   end
   return failed == 0 and 0 or 1
end

return M
