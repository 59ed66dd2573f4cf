--- t:connector: finds the guarantee that a source or an output really gives.
local collections = require "tidemill.values.collections"
local definition = require "tidemill.connectors.lua.definition"
local fake = require "tidemill.connectors.kit.fake"
local json = require("tidemill.values.records").json
local options = require "tidemill.api.options"
local pages = require "tidemill.connectors.kit.pages"
local real = require "tidemill.connectors.kit.real"
local rooms = require "tidemill.api.rooms"
local rows_module = require "tidemill.connectors.lua.rows"
local samples = require "tidemill.connectors.kit.samples"
local search = require "tidemill.connectors.kit.search"
local session = require "tidemill.connectors.lua.session"
local story = require "tidemill.connectors.kit.story"
local trials = require "tidemill.connectors.kit.trial"
local variants = require "tidemill.connectors.kit.variants"

local ROLES = {
   source = require "tidemill.connectors.kit.source",
   output = require "tidemill.connectors.kit.output",
}
local BATCHES = 3
local VOID = { verdict = "exactly once", points = {} } -- a trial that says nothing
local FUNCTION = { type = "function" }
local SERVER = {
   options = { type = "table" }, http = { type = "any" }, tcp = FUNCTION, query = FUNCTION,
   disconnected = FUNCTION, more = FUNCTION, stored = FUNCTION,
}

--- The options of t:connector, and:
---@class tidemill.KitTest: table
---@field reads any[]?
---@field sends any[]?
---@field job string its name
---@field node table
---@field index integer of the node in the job
---@field tools tidemill.TestTools
---@field network function
---@field trial_count integer
---@field batches { row: any, key: string?, number: integer }[][] of an output in this trial
---@field compare fun(rows: any[]): string[], string[] those that are missing, and too many
---@field texts_of fun(rows: any[]): string[]
---@field places table<string, integer>? of a source's records in this trial: see pages.places_of
---@field trial tidemill.KitTrial? the one that runs
---@field plain_verdict string? without any fault
---@field has_tried_ties boolean?
---@field stores any[]?
---@field is_refused table<integer, boolean>
---@field remarks string[] what a passing test says besides its verdict

---@param node table
---@param which string|table|nil
---@return boolean
local function is_meant(node, which)
   local own = node.connector.definition
   return which == nil or which == own or which == own.name or which == node.name
end

---@param job table
---@param role string
---@param which string|table|nil
---@return integer index
local function find_node(job, role, which)
   local found = {}
   for i, node in ipairs(job.nodes) do
      if node.connector and node.connector.role == role and is_meant(node, which) then
         found[#found + 1] = i
      end
   end
   if #found > 1 then
      options.fail('t:connector: the job has several such %ss; give one a name with named(), and '
         .. 'write t:connector("NAME", { ... })', role)
   end
   return found[1] or options.fail("t:connector: the job has no %s%s in Lua; add it with %s",
      which and "such " or "", role,
      role == "source" and "job:from" or "stream:to")
end

--- Rows as texts. Those that are JSON are equal whatever their blanks and the order of fields.
---@param rows any[]
---@return string[]
local function texts_of(rows)
   local texts = {}
   for i, row in ipairs(rows) do
      local text = type(row) == "string" and row or json.encode(row)
      local ok, value = pcall(json.decode, text)
      texts[i] = ok and value ~= nil and json.encode(value) or text
   end
   return texts
end

--- The connector of a new run of the script, so that its variables are lost too.
---@param test tidemill.KitTest
---@param changes table? of its options
---@return table use
local function load(test, changes)
   local use = test.tools.load().job.nodes[test.index].connector
   if not changes then return use end
   return definition.use(use.definition, use.role, collections.merged(use.given, changes))
end

--- Set test.batches. A batch has two rows or more, so that a fault can strike between them.
---@param test tidemill.KitTest
---@param use table
---@param count integer of the batches, at most
---@return any[] rows those that are not to be refused
local function cut_batches(test, use, count)
   local size, kept = math.max(2, math.ceil(#test.sends / count)), {}
   test.batches = {}
   for number, value in ipairs(test.sends) do
      local key, window
      if test.node.input.keyed then key, value, window = value[1], value[2], value[3] end
      local row, row_key = rows_module.convert(use, value, key, window)
      local batch = math.ceil(number / size)
      test.batches[batch] = test.batches[batch] or {}
      table.insert(test.batches[batch], { row = row, key = row_key, number = number })
      kept[#kept + 1] = not test.is_refused[number] and row or nil
   end
   return kept
end

---@param test tidemill.KitTest
---@param role tidemill.KitRole
---@param wanted string[]
---@return string verdict, string? why
local function judge(test, role, wanted)
   local missing, surplus = test.compare(role.rows())
   local is_wanted, foreign = collections.set_of(wanted), {}
   for _, row in ipairs(surplus) do foreign[#foreign + 1] = not is_wanted[row] and row or nil end
   if foreign[1] then
      return "has wrong rows", "not expected: " .. story.rows(foreign)
         .. (missing[1] and "\nmissing: " .. story.rows(missing) or "")
   end
   if missing[1] then return "loses rows", "missing: " .. story.rows(missing) end
   for number in pairs(test.is_refused) do
      if not role.refused[number] then
         return "loses rows", ("row %d is neither stored nor refused"):format(number)
      end
   end
   if surplus[1] then return "at least once", "repeated: " .. story.rows(surplus) end
   return "exactly once"
end

---@param test tidemill.KitTest
---@return table server
local function make_server(test)
   test.trial_count, test.trial = test.trial_count + 1, nil
   local server = options.check("the result of server", SERVER,
      test.server(test.net, test.trial_count))
   if test.sends and not server.stored then
      error("server must return `stored`, a function that lists the rows that have arrived", 0)
   end
   return server
end

--- Set what a trial compares with.
---@param test tidemill.KitTest
---@param rows any[]
---@return string[] wanted
local function expect(test, rows)
   local wanted = texts_of(test.stores or rows)
   function test.compare(came) return test.tools.unmatched(wanted, texts_of(came)) end
   test.places = test.reads and pages.places_of(test.reads, wanted)
   return wanted
end

--- Run one trial, with a new server.
---@param test tidemill.KitTest
---@param faults table<string, string>
---@param variant tidemill.KitVariant
---@return tidemill.KitOutcome outcome, tidemill.KitRole role, string[] wanted
local function try(test, faults, variant)
   local server = make_server(test)
   local backend, use = fake.open(server), test.sends and load(test, server.options)
   local trial = trials.new { faults = faults, variant = variant, backend = backend or test.network,
      is_real = not backend, patience_ms = test.patience, clock = test.tools.clock,
      control = test.tools.control, now_ms = test.network("now", {}) }
   local wanted = expect(test,
      test.reads or cut_batches(test, use, variant.is_one_batch and 1 or BATCHES))
   test.trial = trial
   local role = ROLES[test.node.connector.role](trial, test, server)
   trial:run(role, function() return load(test, server.options) end)
   if trial.mistake and not variant.tie then
      error(trial.mistake .. "\n" .. story.tell(trial.events, trial.has_secrets, true), 0)
   end
   local verdict, why = "gets stuck", trial.stuck
   if not why then verdict, why = judge(test, role, wanted) end
   local outcome = { verdict = verdict, why = why, points = trial.points, trial = trial }
   if test.trial_count == 1 then outcome.variants = variants.after(test, trial, use) end
   return outcome, role, wanted
end

--- Like try, with a tie among the records.
---@param test tidemill.KitTest
---@param faults table<string, string>
---@param variant tidemill.KitVariant
---@return tidemill.KitOutcome
local function try_tie(test, faults, variant)
   local untied = texts_of { test.reads[variant.tie] }[1]
   local undo = pages.tie(test.reads, pages.times_of(test.reads), variant.tie)
   local is_changed = texts_of { test.reads[variant.tie] }[1] ~= untied
   local ok, outcome, role, wanted = pcall(try, test, faults, variant)
   undo()
   if not ok or not is_changed or outcome.trial.mistake or variants.is_void(variant.tie, wanted,
      untied, collections.set_of(texts_of(role.rows())), outcome.trial.page_max) then
      return VOID
   end
   test.has_tried_ties = true
   return outcome
end

--- Like try, with the rows of a variant. The server need not expect them.
---@param test tidemill.KitTest
---@param variant tidemill.KitVariant
---@return tidemill.KitOutcome? outcome nil if the server has failed, or refused a row
local function try_rows(test, variant)
   local own, undo = test.sends, variant.has_sparse_ids and samples.spread(test.reads)
   test.sends = variant.sends or own
   local ok, outcome, role = pcall(try, test, {}, variant)
   test.sends = own
   if undo then undo() end
   return ok and not (variant.sends and next(role.refused)) and outcome or nil
end

--- Like try, for a variant without faults that looks for one mistake.
---@param test tidemill.KitTest
---@param variant tidemill.KitVariant
---@return tidemill.KitOutcome
local function try_feared(test, variant)
   local outcome = try_rows(test, variant) or VOID
   if not variant.fears[outcome.verdict] then return VOID end
   if variant.control and (try_rows(test, variant.control) or outcome).why then return VOID end
   if not variant.is_remark then
      outcome.why = outcome.why .. "\n" .. variant.advice
      return outcome
   end
   if outcome.verdict ~= test.plain_verdict then
      table.insert(test.remarks, ('the verdict is "%s" if %s; %s'):format(outcome.verdict,
         variant.says, variant.advice))
   end
   return VOID
end

---@param test tidemill.KitTest
---@param faults table<string, string>
---@param variant tidemill.KitVariant?
---@return tidemill.KitOutcome
local function try_any(test, faults, variant)
   if variant and variant.fears then return try_feared(test, variant) end
   if variant then return ((variant.tie and try_tie or try)(test, faults, variant)) end
   local outcome = try(test, faults, variants.PLAIN)
   test.plain_verdict = test.plain_verdict or outcome.verdict
   if test.trial_count == 1 and outcome.verdict == "at least once" then
      table.insert(test.remarks, "even without a fault, rows are " .. outcome.why)
   end
   return outcome
end

--- Say what a verdict that passes does not cover.
---@param test tidemill.KitTest
---@param name string
local function note_remarks(test, name)
   local times, has_ties = pages.times_of(test.reads or { {} })
   if times[1] and not (has_ties or test.has_tried_ties or test.faults == 0) then
      table.insert(test.remarks, "ties were not tried; give two records the same " .. times[1])
   end
   if test.faults == 0 then table.insert(test.remarks, "no fault was tried") end
   for _, remark in ipairs(test.remarks) do test.tools.note(name .. ": " .. remark) end
end

---@param use table
---@return string
local function claim_of(use)
   local declared = use.method and use.method.can.delivery
   if search.RANKS[declared] then return declared end
   local is_exact = use.role == "source" and not use.definition.ack
      or use.role == "output" and use.definition.read_mark
   return is_exact and "exactly once" or "at least once"
end

---@param name string
---@param claim string
---@param worst tidemill.KitOutcome
---@return string
local function tell_failure(name, claim, worst)
   local trial = worst.trial
   local is_plain = trial.variant == variants.PLAIN
   return ("%s: %s%s, but should be %s\n%s%s\n%s"):format(name, worst.verdict,
      worst.fault_count == 0 and is_plain and " without any fault" or "", claim,
      is_plain and "" or "> " .. trial.variant.says .. "\n",
      story.tell(trial.events, trial.has_secrets), worst.why)
end

---@param test tidemill.KitTest
---@return string? err
local function run(test)
   local use, tools = test.node.connector, test.tools
   local claim = test.guarantee or claim_of(use)
   local own = real.open(tools.allowed.net, test.hosts or {})
   test.network = real.open(tools.allowed.net, test.hosts or {})
   test.net = session.new(use, own, { job = test.job, opens_any_database = true }).net
   function test.net.has_room() return not test.trial or test.trial:has_room() end
   local ok, worst = pcall(search.run, function(faults, variant)
      local has_run, outcome = tools.call(function() return try_any(test, faults, variant) end,
         tostring)
      own("reset", {})
      test.network("reset", {})
      return has_run and outcome or error((outcome:gsub("the script is still loading.*",
         "a trial does not end; this line was running")), 0)
   end, test.faults)
   if not ok then return "t:connector: " .. worst end
   local name = ("%s %s"):format(use.role, test.node.name or use.definition.name)
   if search.RANKS[worst.verdict] <= search.RANKS[claim] then
      tools.note(("%s: %s (%d trial%s)"):format(name, worst.verdict, test.trial_count,
         test.trial_count == 1 and "" or "s"))
      return note_remarks(test, name)
   end
   return tell_failure(name, claim, worst)
end

---@param test tidemill.KitTest
local function check_output(test)
   for _, number in ipairs(test.refuses or {}) do
      if test.sends[number] == nil then
         options.fail("t:connector: refuses must list numbers from 1 to %d", #test.sends)
      end
      test.is_refused[number] = true
   end
   for i, value in ipairs(test.node.input.keyed and test.sends or {}) do
      if type(value) ~= "table" or value[1] == nil then
         options.fail("t:connector: the stream has pairs, so sends[%d] must be { key, value }", i)
      end
   end
end

---@param given table?
---@return tidemill.KitTest
local function check_options(given)
   local test = options.check("t:connector", rooms.options("Test", "connector"), given)
   if not test.server or not test.reads == not test.sends or #(test.reads or test.sends) == 0 then
      options.fail("t:connector: needs a server, and a list of rows: reads for a source, or sends "
         .. "for an output")
   elseif test.reads and (test.stores or test.refuses) then
      options.fail("t:connector: stores and refuses are for outputs, and reads is for a source")
   end
   test.is_refused, test.texts_of, test.remarks = {}, texts_of, {}
   return test
end

---@param plan table
---@param which string|table|nil
---@param given table?
---@return fun(tools: tidemill.TestTools): string?
return function(plan, which, given)
   if given == nil and type(which) == "table" and not definition.is_connector(which) then
      which, given = nil, which
   end
   local test = check_options(given)
   test.index = find_node(plan.job, test.reads and "source" or "output", which)
   test.node, test.job, test.trial_count = plan.job.nodes[test.index], plan.job.name, 0
   if test.sends then check_output(test) end
   return function(tools)
      test.tools = tools
      return run(test)
   end
end
