--- `tidemill peek` and `trace` print what the steps of a running job give for some records.
local engine = require "tidemill.engine"
local grid = require "tidemill.tools.grid"
local json = require("tidemill.values.records").json
local printing = require "tidemill.tools.printing"

local count, duration = printing.count, printing.duration

local M = {}

local LIMIT_MAX = 1000 -- as in engine/observe/inspect/steps.c

local function rows_of(step)
   if step.count == 0 then return "nothing" end
   local rows = printing.counted(step.count, "row")
   if #step.rows == 0 then return rows end
   return rows .. (step.count > #step.rows and ", the first %d:" or ":"):format(#step.rows)
end

--- A record that is looked at again may belong to windows that have closed since.
local function print_late(e, late_by, is_trace)
   local text = "%s: %s of these records belong to windows that have closed"
   if is_trace then text = "%s: late by %s, so its window has closed" end
   if not e.reason:find("window") then
      text = is_trace and "%s: late by %s" or "%s: %s of these records are behind the watermark"
   end
   printing.line(text:format(printing.step(e), is_trace and duration(late_by) or count(e.count)))
end

--- Format rows for people: records as a table, other rows as JSON.
local function lines_of(rows)
   local list = {}
   for i, row in ipairs(rows) do
      list[i] = row:find("^{") and json.decode(row)
      if not list[i] then return rows end
   end
   if #list == 0 then return rows end
   local lines, left_out = grid.lines(list, "records", engine.terminal_width() - 3,
      function(i, record) return grid.fields_in_order(rows[i], record) end)
   if #left_out > 0 then lines[#lines + 1] = "no room for: " .. table.concat(left_out, ", ") end
   return lines
end

--- Print what each step gave. The rows are JSON already.
local function print_steps(answer, is_trace)
   for _, step in ipairs(answer.steps) do
      printing.line(step.step .. " gives " .. rows_of(step))
      for _, line in ipairs(lines_of(step.rows)) do printing.line("   " .. line) end
   end
   for _, operator in ipairs(answer.in_time_order or {}) do
      printing.line(operator .. " holds records until the watermark has passed them, so its rows "
         .. "may be those of other records")
   end
   for _, kept in ipairs(answer.kept_fields or {}) do
      printing.line(kept.step .. " keeps only the fields that later steps read: " .. kept.fields)
   end
   for _, e in ipairs(answer.errors) do
      if e.kind == "late" and answer.late_by then
         print_late(e, answer.late_by, is_trace)
      else
         printing.line(printing.failure(e))
      end
   end
end

local function look_at_steps(options, request)
   local answer, err, code = engine.ask(options.data, "steps", request)
   if not answer then return code, err end
   if answer.in_cluster then
      engine.log("info",
         "this ran on one instance: keys of other instances had an old state, or none")
   end
   if options.json then printing.json(answer) else print_steps(answer, options.record) end
   return 0
end

--- `tidemill peek JOB [STEP]`: what a step gives for the latest records.
function M.peek(options)
   if options.limit and options.limit > LIMIT_MAX then
      engine.log("info", "--limit gives at most 1,000 rows for each step")
   end
   return look_at_steps(options, { steps = options.step or "", limit = options.limit })
end

--- `tidemill trace JOB RECORD`: what every step gives for one record.
function M.trace(options)
   return look_at_steps(options, { steps = "", record = options.record, source = options.source })
end

return M
