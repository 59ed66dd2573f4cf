--- Carries out the plan of a rebuild, for `tidemill reload` and `tidemill run`. The job has made
--- the plan (engine/change/reload/review.h); engine/command/rebuilding.h does the work.
local engine = require "tidemill.engine"
local finding = require "tidemill.tools.finding"
local msgpack = require("tidemill.values.records").msgpack

local M = {}

-- The choices that the plan has dealt with.
local PLANNED = { ["--drop-state"] = true, ["--keep-state"] = true, ["--reset-state"] = true,
   ["--was"] = true }

---@param choice string[] option, name
---@return boolean
local function is_planned(choice)
   return PLANNED[choice[1]] or choice[1] == "--adopt" and choice[2]:find("%.lua$") ~= nil
end

--- The choices that are left for the job, once the plan is carried out.
---@param choices string[][]
---@return string[][]
function M.other_choices(choices)
   local list = {}
   for _, choice in ipairs(choices or {}) do
      if not is_planned(choice) then list[#list + 1] = choice end
   end
   return list
end

---@param options table of the command line
---@param data string
---@param plan string
---@param choices string[][]?
---@return integer exit code, string? message, string? the options that go on without a rebuild
function M.run(options, data, plan, choices)
   local adopted = {}
   for _, choice in ipairs(M.other_choices(choices)) do
      if choice[1] == "--adopt" then adopted[#adopted + 1] = choice end
   end
   return engine.rebuild {
      data = data, plan = plan, choices = msgpack.encode(adopted), check = options.check,
      consent = options.run_unsafe, skips_edits = options.skip_edits,
      shows_status = options.shows_status and not options.plan, is_of_job = options.plan and true,
   }
end

--- As M.run, for a reload: a failure refuses the script.
---@param options table
---@param plan string
---@param choices string[][]?
---@return integer exit code, string? message
function M.reload(options, plan, choices)
   for _, choice in ipairs(M.other_choices(choices)) do
      if choice[1] ~= "--adopt" then
         return 2, ("%s applies to the job's current input or backlog, so it cannot be part of a "
            .. "rebuild; give it to a reload without this change, or to a start"):format(choice[1])
      end
   end
   local code, text, way_on = M.run(options, options.data, plan, choices)
   if code == 0 or not way_on then return code, text end
   return code, ("cannot rebuild: %s\nTo go on without a rebuild, %s with %s"):format(text,
      options.is_stopped and "start the job" or "reload", way_on)
end

--- `tidemill reload --plan FILE`, which a job runs for --watch, SIGHUP and HTTP.
---@param options table
---@return integer exit code, string? message
function M.from_file(options)
   local plan, err = require("tidemill.tools.launch").read_file(options.plan, true)
   if not plan then return 2, err end
   return M.reload(options, plan)
end

--- `tidemill reload --rebuild` for a job that does not run.
---@param options table
---@param request table see engine/change/reload/reload.h
---@return integer exit code, string? message
function M.stopped(options, request)
   local folder = finding.notes(options.data).folder
   options.data, options.is_stopped = finding.absolute(options.data), true
   if folder and not finding.enter(folder) then
      return 2, "cannot go to the job's working folder " .. folder
   end
   local plan, err, code = engine.review(options.data, msgpack.encode(request))
   if plan then return M.reload(options, plan, request.choices) end
   if plan == nil then return code, err end
   engine.log("info", "the job does not run, so nothing has changed; a start runs the script as "
      .. "it is now")
   return 0
end

return M
