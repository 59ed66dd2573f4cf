--- `tidemill jobs` lists the jobs of this folder and the services, or those below another folder.
local engine = require "tidemill.engine"
local finding = require "tidemill.tools.finding"
local printing = require "tidemill.tools.printing"

local M = {}

local HEAD = { "JOB", "STATE", "SINCE", "BATCH", "RECORDS", "PID", "SCRIPT" }

local function state_of(job)
   if job.is_closed then return "private" end
   if not job.status then return job.held and "silent" or "ended" end
   return job.status.paused and "paused" or "runs"
end

--- Describe a job. The job's own answer is newer than what its data directory tells.
local function describe(job)
   local status = job.status or {}
   if job.is_closed then job.since, job.epoch = nil, nil end
   return {
      job = job.name, data = job.data, state = state_of(job),
      paused = status.paused and (status.waits or status.paused),
      killed = state_of(job) == "ended" and job.is_killed or nil,
      since = job.since, pid = status.pid or job.pid or nil,
      script = status.script or job.script or nil, epoch = status.epoch or job.epoch,
      batch_time = status.batch_time, records = status.records,
   }
end

local function shown(number) return number and ("%.0f"):format(number) or "-" end

local function row_of(job)
   return {
      job.job, job.paused and "paused: " .. job.paused or job.killed and "killed" or job.state,
      job.since and printing.time(job.since) or "-",
      shown(job.epoch), shown(job.records), shown(job.pid),
      job.script and printing.short_path(job.script) or "-",
   }
end

--- Print the names of jobs that commands take besides those in .tidemill. No job is asked. Names
--- with characters that a shell would expand are left out.
local function print_names()
   local names = {}
   for _, data in ipairs(finding.services()) do names[#names + 1] = data:match("[^/]*$") end
   for _, data in ipairs(finding.elsewhere()) do names[#names + 1] = finding.notes(data).job end
   table.sort(names)
   for i, name in ipairs(names) do
      if name ~= names[i - 1] and name:find("^[%w_\128-\255][%w_.@:\128-\255-]*$") then
         printing.line(name)
      end
   end
   return 0
end

--- Add the column DATA, since jobs of other folders may have the same names.
local function add_places(rows, jobs)
   rows[1] = { unpack(HEAD) }
   for i, row in ipairs(rows) do row[#row + 1] = i == 1 and "DATA" or jobs[i - 1].data end
end

--- Return notes on the jobs that the list leaves out. @return string?
local function notes_on(jobs, options)
   local notes = {}
   if not jobs[1] then notes[1] = "no job has its data in " .. (options.data or ".tidemill") end
   for _, job in ipairs(jobs) do
      if job.is_closed then notes[1] = "private jobs belong to other users; sudo shows them" end
   end
   local elsewhere = options.data and {} or finding.elsewhere()
   if elsewhere[1] then
      notes[#notes + 1] = "your jobs in other folders: " .. table.concat(elsewhere, ", ")
   end
   return notes[1] and table.concat(notes, "; ")
end

--- @param options table data = the folder or nil, json, names
--- @return integer exit code, string? message for people
function M.main(options)
   if options.names then return print_names() end
   local services = options.data and {} or finding.services()
   local rows, jobs = { HEAD }, engine.jobs(options.data or ".tidemill", services)
   for _, job in ipairs(jobs) do
      job = describe(job)
      rows[#rows + 1] = row_of(job)
      if options.json then printing.json(job) end
   end
   if services[1] then add_places(rows, jobs) end
   if jobs[1] and not options.json then printing.columns(rows) end
   return 0, notes_on(jobs, options)
end

return M
