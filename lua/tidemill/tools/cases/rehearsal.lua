--- Runs the steps of a case as a rehearsal: the job keeps its store, reviews each new script, and
--- warns, as in `tidemill run`. Only its outputs and its clock are those of a test.
---
--- A restart closes the job and its store, and loads the script again. Each start gets all batches
--- of the case, since the store knows how many of them were read.
local engine = require "tidemill.engine"
local folder = require "tidemill.tools.cases.folder"
local launch_module = require "tidemill.tools.launch"
local messages = require "tidemill.tools.cases.messages"
local msgpack = require("tidemill.values.records").msgpack
local plans = require "tidemill.compile.plan"

local M = {}

local WORKERS_MAX = 3 -- with --restarts; each worker loads the script

---@class tidemill.CaseStep
---@field kind string? its section's first word; nil for a batch and for expected rows
---@field line string? its place in the file
---@field batch any[][]? records by source
---@field expect string?
---@field output integer?
---@field lines string[]? of error, warns and says
---@field script string? of run, restart and reload: another script
---@field options string? of these: other options of mill.job
---@field edition integer? of these
---@field choices string[][]? of these: a list of {option, name}
---@field keep_open boolean? of run
---@field name string? of file and append
---@field bytes string? of these

---@class tidemill.CaseScript
---@field script string
---@field options string
---@field edition integer?

---@class tidemill.RehearsalSetup
---@field root string see cases/folder.lua
---@field current tidemill.CaseScript
---@field prepare fun(script: tidemill.CaseScript, workers: integer): table, table, table
---@field text_of fun(script: tidemill.CaseScript): string
---@field loaded table[]? what `prepare` gave for the first start: launch, plan, spec
---@field run_options table<string, any> of launch:open
---@field workers integer
---@field restarts boolean? restart between two batches, and change the number of workers
---@field has table<string, boolean> the first words of the case's sections
---@field tester table tidemill.tools.tester

---@class tidemill.Rehearsal: tidemill.RehearsalSetup
---@field steps tidemill.CaseStep[]
---@field came table<integer|string, any> rows by output, as in tester/checks.lua
---@field letters string[][] all dead letters, and all late records
---@field warnings string[] since the last `-- warns`
---@field said string[] all messages since the last run, restart or reload
---@field sources string? of the first script
---@field launch table? nil while the job is stopped
---@field plan table?
---@field offered { script: tidemill.CaseScript, plan: table }? takes over with the next batch
---@field failure string? no `-- error` has expected it yet
---@field follows_batch boolean?
---@field has_failed_batch boolean? the next start would read it in place of the next batch
---@field was_interrupted boolean? by a restart that the case does not have

---@param r tidemill.Rehearsal
local function stop(r)
   if r.launch then
      local failure = r.launch:finish()
      r.launch:close()
      r.failure, r.launch = r.failure or failure, nil
   end
end

---@param r tidemill.Rehearsal
local function read_log(r)
   for _, line in ipairs(engine.take_log()) do
      table.insert(r.said, line.text)
      if line.is_warning then table.insert(r.warnings, line.text) end
   end
end

--- A case reaches no server, and its batches are for the sources of its first script.
---@param r tidemill.Rehearsal
---@param plan table
local function check_sources(r, plan)
   local names = {}
   for i, source in ipairs(plan.sources) do
      local node = source.node
      if r.has.run and not (node.reads_folder or node.batches) then
         error(("-- run reads only local files and queues; give %s its records with -- batch")
            :format(node.kind), 0)
      end
      names[i] = ("%s %s %s"):format(node.kind, node.target, not plans.is_text(source))
   end
   r.sources = r.sources or table.concat(names, "\n")
   if not r.has.run and r.sources ~= table.concat(names, "\n") then
      error("the script has other sources than the first one; use -- file and -- run for that", 0)
   end
end

---@param r tidemill.Rehearsal
---@param script tidemill.CaseScript
---@return table? launch, any plan or a message
local function load_script(r, script)
   local loaded = r.loaded
   r.loaded = nil
   local ok, launch, plan, spec = pcall(function()
      if loaded then return unpack(loaded) end
      return r.prepare(script, r.workers)
   end)
   if not ok then return nil, tostring(launch) .. "\n(exit code 2)" end
   check_sources(r, plan)
   if r.has.warns or r.has.says then
      for _, text in ipairs(launch_module.warnings(plan, spec)) do
         -- A case gets a source for a mere word, as in :values().
         if not text:find("_stream at case:1 leads to no output") then engine.log("warn", text) end
      end
   end
   return launch, plan
end

---@param r tidemill.Rehearsal
---@param step tidemill.CaseStep
---@return tidemill.CaseScript
local function script_of(r, step)
   return { script = step.script or r.current.script, options = step.options or r.current.options,
      edition = step.edition or r.current.edition }
end

--- Opening RocksDB costs more than the rest of a case, so a job that starts only once does without
--- it. With --restarts, that is only so if the job has no state.
---@param r tidemill.Rehearsal
---@param plan table
---@return boolean
local function needs_disk(r, plan)
   local starts = 0
   for _, step in ipairs(r.steps) do
      if step.kind == "run" or step.batch and r.restarts then starts = starts + 1 end
   end
   return r.has.restart or starts > 1 or r.restarts and #plan.stages > 0 or false
end

---@param r tidemill.Rehearsal
---@param step tidemill.CaseStep
local function start(r, step)
   stop(r)
   if r.plan then
      engine.keep_log() -- a new process would warn again
      if r.restarts then r.workers = r.workers % WORKERS_MAX + 1 end
   end
   r.current, r.follows_batch = script_of(r, step), false
   local launch, plan = load_script(r, r.current)
   if not launch then
      r.failure = plan
      return
   end
   r.tester.add_batches(launch, plan, r.steps)
   local ok, why = pcall(launch.open, launch, setmetatable({
      data = needs_disk(r, plan) and r.root .. "/data" or nil,
      mode = r.has.run and "file_rehearsal" or "rehearsal",
      choices = step.choices, keep_open = step.keep_open,
   }, { __index = r.run_options }))
   r.plan = plan
   if ok then r.launch = launch else r.failure = tostring(why) end
end

--- Run one batch, and keep its rows.
---@param r tidemill.Rehearsal
---@return boolean has_ended
local function run_batch(r)
   local rows, why, ended, refusal = r.launch:step()
   if r.offered and not refusal then r.current, r.plan = r.offered.script, r.offered.plan end
   r.offered, r.failure = nil, not rows and why or refusal
   for output, text in pairs(rows or {}) do
      local list = r.letters[output - #r.plan.outputs]
      if not list then
         list = r.came[output] or {}
         r.came[output] = list
      end
      for line in text:gmatch("([^\n]*)\n") do list[#list + 1] = line end
   end
   if not rows then stop(r) end
   return not rows or ended ~= nil
end

local STOPPED = "the job does not run; start it with -- restart"

--- The steps in which the job does something, and may fail.
---@type table<string, fun(r: tidemill.Rehearsal, step: tidemill.CaseStep): string?>
local ACTIONS = { restart = start }

function ACTIONS.batch(r)
   if r.has_failed_batch then return "no batch may follow a batch that has ended the job" end
   if not r.launch then return STOPPED end
   if r.restarts and r.follows_batch then
      r.was_interrupted = true
      start(r, {})
      if not r.launch then return "after a restart: " .. r.failure end
   end
   r.follows_batch = true
   run_batch(r)
   r.has_failed_batch = not r.launch
end

function ACTIONS.run(r, step)
   start(r, step)
   repeat until not r.launch or run_batch(r)
   stop(r)
end

function ACTIONS.reload(r, step)
   if not r.launch then return STOPPED end
   local script = script_of(r, step)
   local launch, plan = load_script(r, script)
   r.follows_batch = false
   r.failure = not launch and plan or r.launch:reload(msgpack.encode {
      texts = { text = r.text_of(script) }, offline = true, choices = step.choices,
   })
   r.offered = not r.failure and { script = script, plan = plan } or nil
end

---@type table<string, fun(r: tidemill.Rehearsal, step: tidemill.CaseStep): string?>
local OTHERS = {}

function OTHERS.file(r, step) return folder.write(r.root, step.name, step.bytes) end

function OTHERS.append(r, step) return folder.write(r.root, step.name, step.bytes, true) end

function OTHERS.error(r, step)
   local failure = r.failure
   r.failure = nil
   return not failure and "it should have failed"
      or messages.check_some(step.lines, { failure }, r.plan)
end

--- A restart repeats some warnings, and divides the counts of others.
function OTHERS.warns(r, step)
   local warnings = r.warnings
   r.warnings = {}
   return not r.was_interrupted and messages.check_all(step.lines, warnings, r.plan) or nil
end

function OTHERS.says(r, step)
   return not r.was_interrupted and messages.check_some(step.lines, r.said, r.plan) or nil
end

---@param r tidemill.Rehearsal
---@param step tidemill.CaseStep
---@return string? err
local function check_rows(r, step)
   if r.plan and r.plan.outputs[step.output] or r.came[step.output] then
      return r.tester.check_rows(nil, step, r.came)
   end
   return ("%s: there is no output %d"):format(step.line, step.output)
end

---@param r tidemill.Rehearsal
---@param step tidemill.CaseStep
---@return string? err
local function take_step(r, step)
   local kind = step.kind or step.batch and "batch"
   if r.failure and kind ~= "error" then return r.failure end
   read_log(r)
   if not kind then return check_rows(r, step) end
   if ACTIONS[step.kind] then
      if r.offered then return step.line .. ": the reload before this needs a -- batch" end
      r.said = {}
   end
   local _, err = pcall(ACTIONS[kind] or OTHERS[kind], r, step)
   return err and (step.line and step.line .. ": " or "") .. tostring(err)
end

--- The job stops after its last action, so that later steps see the warnings of its end.
---@param r tidemill.Rehearsal
---@return string? err
local function take_steps(r)
   local last = 0
   for i, step in ipairs(r.steps) do
      if step.batch or ACTIONS[step.kind] then last = i end
   end
   if not r.has.run then start(r, {}) end
   for i, step in ipairs(r.steps) do
      if i > last then stop(r) end
      local err = take_step(r, step)
      if err then return err end
   end
   stop(r)
   read_log(r)
   if r.offered then return "the last reload needs a -- batch, in which it takes over" end
   return r.failure or r.has.warns and OTHERS.warns(r, { lines = {} }) or nil
end

--- The caller keeps the log meanwhile (engine.keep_log).
---@param setup tidemill.RehearsalSetup
---@param steps tidemill.CaseStep[]
---@return string? err, string[][] letters the dead letters, and the late records
---@return table came by output, the rows that no step has compared
function M.run(setup, steps)
   local r = setup --[[@as tidemill.Rehearsal]]
   r.steps, r.came, r.letters, r.warnings, r.said = steps, {}, { {}, {} }, {}, {}
   local _, err = pcall(take_steps, r)
   stop(r)
   return err and tostring(err), r.letters, r.came
end

return M
