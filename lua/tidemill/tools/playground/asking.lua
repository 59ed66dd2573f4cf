--- collect(), first() and export(): calls that need their rows in the middle of an entry.
---
--- The session runs as a job, with the entry up to this call. The answer is recorded, so later runs
--- of the session get it without asking (tools/job_answers.lua).
local engine = require "tidemill.engine"
local evaluation = require "tidemill.tools.evaluation"
local exporting = require "tidemill.tools.playground.exporting"
local options = require "tidemill.api.options"
local runs = require "tidemill.tools.playground.runs"
local sample = require "tidemill.tools.sample"

local M = {}

-- Each worker loads the rows that variables hold, at each later question.
local ROWS_MAX, MIB_MAX = 100000, 16
local TEXT_MAX = MIB_MAX * 2 ^ 20 * 4 / 3 -- in Base64

--- Run the current entry up to its call. Raises an error unless all input was read.
---@param world table
---@param method string
---@param ending any[]
---@param wanted SampleWish
---@return table found
local function run(world, method, ending, wanted)
   local text = world.running
   local expression = ('require("tidemill").shown_job.prompt:run_to_question(function(...) %s%s\n'
      .. "end)"):format(loadstring("return " .. text) and "return " or "", text)
   wanted.is_one_batch = true
   local found = runs.stream(world, expression, ending, wanted)
   if found.received then
      error(("%s: %s"):format(method, table.concat(sample.why_no_rows(found), "\n")), 0)
   elseif not found.has_ended then
      error(("%s: the input does not end within one batch, so rows would be missing. Remove the "
         .. "source's limit on a batch, or put take(n) right after the source"):format(method), 0)
   end
   local failures = sample.failures(found, runs.describer(world, text))
   if failures[1] then
      io.stdout:flush()
      engine.log("warn", method .. ": the result lacks records that failed")
      io.stderr:write(table.concat(failures, "\n"), "\n")
   end
   return found
end

---@param world table
---@param method "collect"|"first"
---@return string rows packed
local function fetch(world, method)
   local found = run(world, method, { "collect", method == "first" and 1 or ROWS_MAX + 1 },
      { rows = ROWS_MAX })
   local rows, held = table.concat(found.rows), 0
   for _, answer in ipairs(world.answers:all("ask")) do held = held + #(answer.value.rows or "") end
   if #found.rows > ROWS_MAX or found.is_cut or #rows > TEXT_MAX then
      error(("%s: the result has more than %d rows or %d MiB. Narrow it with filter, select or "
         .. 'take, or write it with :export("rows.json")'):format(method, ROWS_MAX, MIB_MAX), 0)
   elseif held + #rows > TEXT_MAX then
      error(("%s: this session would hold more than %d MiB of collected rows. Narrow the result "
         .. "with select or take, or start a new prompt"):format(method, MIB_MAX), 0)
   end
   return rows
end

---@param world table
---@param method string
---@return string? rows
local function find_answer(world, method, path, given)
   if method ~= "export" then return fetch(world, method) end
   exporting.export(path, given, function(...) return run(world, method, ...) end)
end

--- Make the `ask` of api/questions.lua.
---@param world table
---@return function
function M.new(world)
   return function(method, _, ...)
      local ok, result = evaluation.call_outside(method, find_answer, world, method, ...)
      local answer = { rows = ok and result or nil, err = not ok and tostring(result) or nil }
      if answer.err and answer.err:find("^" .. method) then
         answer.err = options.where() .. answer.err
      end
      world.answers:add("ask", { value = answer })
      return answer
   end
end

return M
