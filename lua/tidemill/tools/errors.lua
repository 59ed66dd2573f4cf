--- `tidemill errors` prints why records of a job failed or were late, and which dead letters wait.
local engine = require "tidemill.engine"
local printing = require "tidemill.tools.printing"

local count = printing.count

local M = {}

local function print_failure(e)
   printing.line(printing.failure(e))
   local line = e.line and ":" .. count(e.line) or ""
   local place = e.partition and e.partition .. line or e.key and "key " .. e.key
   if place then printing.line("   the first: " .. place) end
   if e.kept_in then printing.line("   kept in " .. e.kept_in) end
end

--- What to say if a running job has no errors. It only counts the records of late_records().
local function describe_no_errors(data)
   local late = 0
   for _, operator in ipairs((engine.ask(data, "stats", {}) or {}).operators or {}) do
      late = late + (operator.late or 0)
   end
   if late == 0 then return "no record has failed or been late since the script started" end
   return ("no record has failed since the script started; late records: %s, see `tidemill stats`")
      :format(count(late))
end

local function print_errors(answer)
   for _, e in ipairs(answer) do
      if e.hinders == nil then print_failure(e) else printing.trouble(e) end
      for _, kept in ipairs(e.letters or {}) do
         printing.line(("   %s: %s: %s"):format(kept.operator, count(kept.count), kept.reason))
         if kept.place then printing.line("      the first: " .. kept.place) end
      end
   end
end

--- Return a stopped job's dead letters, as the trouble that the running job would report.
local function stopped_errors(data)
   local letters, err, code = engine.waiting_letters(data)
   if not letters then return nil, err, code end
   local sum, folder = 0, data .. "/dead_letters"
   for _, kept in ipairs(letters) do sum = sum + kept.count end
   return { sum > 0 and {
      kind = "dead_letters_kept", operator = "dead letters", count = sum, hinders = false,
      reason = ("%s %s in %s"):format(count(sum), sum == 1 and "waits" or "wait", folder),
      kept_in = folder, letters = letters,
   } or nil }
end

--- Ask a running job for its errors, and add the dead letters that wait. If a retry has left no
--- letters, the second result says so.
local function running_errors(data)
   local answer, err, code = engine.ask(data, "errors", {})
   local has_failed, waits = false, false
   for _, e in ipairs(answer or {}) do
      has_failed = has_failed or e.kind == "dead_letter"
      if e.kind == "dead_letters_kept" then
         waits, e.letters = true, engine.waiting_letters(data)
      end
   end
   local stats = has_failed and not waits and engine.ask(data, "stats", {})
   if stats and (stats.retried_letters or 0) > 0 then
      return answer, "the dead letters were retried, and none waits"
   end
   return answer, err, code
end

function M.errors(options)
   local is_running = engine.is_running(options.data)
   local answer, text, code = (is_running and running_errors or stopped_errors)(options.data)
   if not answer then return code, text end
   if options.json then
      printing.json(answer)
   elseif #answer == 0 and not is_running then
      printing.line("the job does not run, and no dead letters wait")
   else
      if #answer == 0 then printing.line(describe_no_errors(options.data)) end
      print_errors(answer)
      if text then printing.line(text) end
   end
   return 0
end

return M
