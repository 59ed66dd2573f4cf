--- `tidemill sync` makes a job's keyed targets equal to its current rows. A running job does that
--- itself. For a stopped job, this process runs the job's script, and reads no input.
local engine = require "tidemill.engine"
local parser = require "tidemill.tools.parser"
local printing = require "tidemill.tools.printing"
local stopped_job = require "tidemill.tools.stopped_job"
local sync_report = require "tidemill.tools.sync_report"

local M = {}

local PROGRESS_MS = { terminal = 1000, log = 10000 }

---@param options table
---@return fun(text: string)
local function progress_of(options)
   local said_ms, said = engine.now_ms(), ""
   local pause_ms = options.shows_status and PROGRESS_MS.terminal or PROGRESS_MS.log
   return function(text)
      local is_news = text:find("^waiting") and text ~= said
      if text ~= "" and (is_news or engine.now_ms() >= said_ms + pause_ms) then
         said_ms, said = engine.now_ms(), text
         engine.log("info", printing.visible(text))
      end
   end
end

---@param options table
---@param request table
---@return table? outputs, string? err, integer? code
local function ask_stopped(options, request)
   stopped_job.enter(options)
   if options.check and engine.real_path(options.data .. "/waiting") then
      return nil, "this is a backup, or was restored from one, and its first start changes the "
         .. "targets. Start the job, or run the sync without --check", 3
   end
   local launch, plan, code = stopped_job.prepare(options, true)
   if not launch then return nil, plan --[[@as string]], code --[[@as integer]] end
   if plan.cluster then
      return nil, "an instance of a cluster has only some of the rows. Give the output a new, "
         .. "empty target, which gets them all", 3
   end
   request.data, request.mode, request.choices = options.data, "once", parser.choices_of(options)
   request.keep_open = true
   return launch:sync(request, progress_of(options))
end

---@param options table
---@return table? outputs, string? err, integer? code
local function ask(options)
   local request = {
      output = options.output, check = options.check or false, delete = options.delete or false,
   }
   if not engine.is_running(options.data) then return ask_stopped(options, request) end
   if options.publish_again[1] then
      return nil, "--publish-again is for a stopped job; a running one has its targets", 2
   end
   local outputs, err, code = engine.ask(options.data, "sync", request, progress_of(options))
   if not outputs and not engine.is_running(options.data) then
      err = ("%s; what the sync has begun, the next start completes"):format(err)
   end
   return outputs, err, code
end

--- Outputs without keys are left out beside those that have some.
---@param outputs table[]
---@param options table
---@param has_any boolean
local function print_reports(outputs, options, has_any)
   for _, output in ipairs(outputs) do
      if not (output.skipped and has_any and output.skipped:find("^its target")) then
         for _, line in ipairs(sync_report.lines(output, options)) do printing.line(line) end
      end
   end
end

---@param options table data, job, output, check, delete, json, publish_again
---@return integer code
---@return string? message
function M.main(options)
   options.name = options.job or ("--data " .. options.data)
   local outputs, err, code = ask(options)
   if not outputs then return code or 1, err end
   local is_right, has_any = true, false
   for i, output in ipairs(outputs) do
      outputs[i] = sync_report.read(output, options.data)
      has_any = has_any or not output.skipped
      is_right = is_right and sync_report.is_right(outputs[i], options.check)
   end
   if options.json then
      printing.json(outputs)
   else
      print_reports(outputs, options, has_any)
   end
   if not has_any then return 2, "no output keeps the job's current rows by key" end
   return is_right and 0 or 1
end

return M
