--- `tidemill jobs` lists the jobs that have their data below a folder.
local engine = require "tidemill.engine"
local printing = require "tidemill.tools.printing"

local M = {}

local HEAD = { "JOB", "STATE", "SINCE", "BATCH", "RECORDS", "PID", "SCRIPT" }

local function state_of(job)
   if not job.status then return job.held and "silent" or "ended" end
   return job.status.paused and "paused" or "runs"
end

--- What is known of a job. Its own answer is newer than what its data directory tells.
local function describe(job)
   local status = job.status or {}
   return {
      job = job.name, data = job.data, state = state_of(job),
      paused = status.paused, since = job.since, pid = status.pid or job.pid or nil,
      script = status.script or job.script or nil, epoch = status.epoch or job.epoch,
      batch_time = status.batch_time, records = status.records,
   }
end

local function shown(number) return number and ("%.0f"):format(number) or "-" end

local function row_of(job)
   return {
      job.job, job.paused and "paused: " .. job.paused or job.state, printing.time(job.since),
      shown(job.epoch), shown(job.records), shown(job.pid),
      job.script and printing.short_path(job.script) or "-",
   }
end

--- @param options table data = the folder or nil, json
--- @return integer exit code, string? message for people
function M.main(options)
   local root = options.data or ".tidemill"
   local rows = { HEAD }
   for _, job in ipairs(engine.jobs(root)) do
      job = describe(job)
      rows[#rows + 1] = row_of(job)
      if options.json then printing.json(job) end
   end
   if #rows == 1 then return 0, "no job has its data in " .. root end
   if not options.json then printing.columns(rows) end
   return 0
end

return M
