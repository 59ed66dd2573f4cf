--- Runs the script of a session, and chooses how much of the input a batch reads.
local base64 = require("tidemill.api.text").base64
local collections = require "tidemill.values.collections"
local editions = require "tidemill.api.editions"
local engine = require "tidemill.engine"
local evaluation = require "tidemill.tools.evaluation"
local finding = require "tidemill.tools.finding"
local launch_module = require "tidemill.tools.launch"
local mistakes = require "tidemill.tools.mistakes"
local questions = require "tidemill.api.questions"
local records = require "tidemill.values.records"
local sample = require "tidemill.tools.sample"
local saving = require "tidemill.tools.saving"

local M = {}

local HEAD_BATCHES = { sample.COLLECTED_BATCH, "32MiB" } -- that a `take` tries before all input

--- A batch of all input gets all cores, unless the command line sets `workers`.
---@param world table
---@param text string
---@param batch_bytes string?
---@return table prepared {launch =, plan =, spec =}
local function prepare(world, text, batch_bytes)
   local spec, overrides = collections.merged(world.spec), collections.merged(world.spec.overrides)
   overrides.batch_bytes = batch_bytes or overrides.batch_bytes
   if batch_bytes == sample.WHOLE_BATCH then overrides.workers = world.given_workers end
   spec.text, spec.overrides, spec.fingerprint, spec.is_running = text, overrides, nil, nil
   local launch, plan = launch_module.prepare(spec)
   return { launch = launch, plan = plan, spec = spec }
end

--- Add a warning for each column of `select` or `by` that is null in all rows that were found.
---@param found table
---@param output table its node
local function doubt_nulls(found, output)
   local function is_always_null(name)
      local member = records.json.encode(name) .. ":null"
      for _, row in ipairs(found.rows) do
         local text = output.is_packed and base64.decode(row:sub(2, -2)) or row -- has the JSON
         if not text:find(member, 1, true) then return false end
      end
      return true
   end
   local node = found.rows[1] and output
   while node and not node.copied do node = node.input end
   for _, name in ipairs(node and node.copied or {}) do
      if is_always_null(name) then
         table.insert(found.warnings, ("the column %q is null in the first rows of the result; "
            .. "check its spelling. describe(stream) lists the fields"):format(name))
      end
   end
end

---@param plan table
---@param spec table
---@return string[]
local function warnings_of(plan, spec)
   local list, lint = mistakes.warnings(plan, spec), require "tidemill.tools.lint"
   local is_strict = editions.is_strict(plan.job.edition)
   for _, text in ipairs(is_strict and lint.refusals_at_prompt(spec, plan) or {}) do
      list[#list + 1] = text
   end
   for _, text in ipairs(is_strict and {} or lint.captured_warnings(plan)) do
      list[#list + 1] = text:gsub(" %(line %d+%):", ":")
   end
   return list
end

---@param world table
---@param prepared table
---@param wanted SampleWish
---@return table found
local function take(world, prepared, wanted)
   wanted.is_whole = prepared.spec.overrides.batch_bytes == sample.WHOLE_BATCH
   local found = sample.take(prepared.launch, prepared.plan, world.jit_off, wanted)
   found.warnings = warnings_of(prepared.plan, prepared.spec)
   doubt_nulls(found, sample.output_for(prepared.plan, "rows"))
   return found
end

---@param world table
---@param text string
---@param wanted SampleWish
---@return table found
local function run(world, text, wanted)
   local first = prepare(world, text)
   local plan = first.plan
   if #plan.stages == 0 and not wanted.rows or first.spec.overrides.batch_bytes ~= sample.BATCH then
      return take(world, first, wanted)
   elseif not (wanted.is_exact and (wanted.is_one_batch or sample.needs_whole(plan))) then
      return take(world, prepare(world, text, sample.COLLECTED_BATCH), wanted)
   end
   for _, size in ipairs(sample.output_for(plan, "head") and HEAD_BATCHES or {}) do
      local found = take(world, prepare(world, text, size), wanted)
      if found.has_ended or found.received then return found end
   end
   return take(world, prepare(world, text, sample.WHOLE_BATCH), wanted)
end

--- Run a script for the rows of its output.
---@param world table
---@param text string
---@param wanted SampleWish?
---@return table found of sample.take
function M.script(world, text, wanted)
   return finding.in_folder(world.folder, run, world, text, wanted or {})
end

--- Print each warning once, and without its line: nobody sees the script of a session.
---@param world table
---@param warnings string[]
local function warn(world, warnings)
   for _, warning in ipairs(warnings) do
      local text = warning:gsub("^%S+:%d+: ", ""):gsub(" at %S+:%d+", "")
      if not world.warned[text] then engine.log("warn", text) end
      world.warned[text] = true
   end
end

--- If the only row of `summarize` fails, its result would look like that of no input.
---@param found table
local function check_total(found)
   for _, text in ipairs(found.letters) do
      local letter = text:find(questions.ALL_ROWS, 1, true) and records.json.decode(text)
      if letter and letter.key == questions.ALL_ROWS then
         error(("summarize: %s%s"):format(letter.reason, letter.reason:find("MiB") and "; to count "
            .. 'many different values, write summarize { n = mill.count(), by = "id" }:count(), or '
            .. "use mill.approx_distinct" or ""), 0)
      end
   end
end

--- The session's files without the guessed types that failed rows, unless the stream reads them.
---@param world table
---@param expression string
---@param letters string[]
---@param dropped table the names of such columns so far, as a list and as a set
---@return table? files nil if there is no further one
local function without_misfits(world, expression, letters, dropped)
   local files, unread = saving.files_for({ entries = world.entries, files = world.files,
      begin = world.begin, modules = world.spec.modules }, expression)
   local count = #dropped
   for _, letter in ipairs(letters) do
      local name = records.json.decode(letter).reason:match('^(.-): "')
      if unread[name] and not dropped[name] then
         dropped[name], dropped[#dropped + 1] = true, name
      end
   end
   for path, file in pairs(files) do
      local types = {}
      for name, kind in pairs(world.files[path].options.types or {}) do
         if not dropped[name] then types[name] = kind end
      end
      file.options.types = next(types) and types
   end
   return #dropped > count and files or nil
end

--- Run the session for a stream. If rows fail for the guessed type of a column that the stream does
--- not read, run again without that type.
---@param world table
---@param expression string the stream
---@param ending any[] a function of api/questions/endings.lua by name, and its further arguments
---@param wanted SampleWish
---@return table found of sample.take
function M.stream(world, expression, ending, wanted)
   wanted.is_exact = true
   local found = M.script(world, world:script_of(expression, nil, ending), wanted)
   local dropped = {}
   while found.letters[1] do
      local files = without_misfits(world, expression, found.letters, dropped)
      if not files then break end
      found = M.script(world, world:script_of(expression, files, ending), wanted)
   end
   for _, name in ipairs(wanted.is_one_batch and dropped or {}) do
      table.insert(found.warnings, ("the column %q is read as strings here, because some of its "
         .. "values are not numbers"):format(name))
   end
   check_total(found)
   warn(world, found.warnings)
   return found
end

--- Make the function that adds the place to the message of a failed record.
---@param world table
---@param text string the running entry
---@return fun(message: string): string
function M.describer(world, text)
   return function(message)
      message = message:gsub("%f[%S]prompt:%f[%d]", function() return world.name .. ":" end)
      return evaluation.describe_error({ err = message }, "", world.name, function(number)
         return world:line_of(number, text)
      end)
   end
end

return M
