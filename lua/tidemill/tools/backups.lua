--- `tidemill backup`, `restore` and `check`. Functions return an exit code, and perhaps a message.
local bucket = require "tidemill.tools.bucket"
local engine = require "tidemill.engine"
local finding = require "tidemill.tools.finding"
local printing = require "tidemill.tools.printing"
local s3 = require "tidemill.api.s3"

local counted = printing.counted

local M = {}

local SERVICE_SCRIPTS, SERVICE_USER = "/etc/tidemill", "tidemill"

local LARGE_BYTES = 2^20 -- fewer shared bytes are not worth a message

local RESTORE = "restore a backup with `tidemill restore`"
local RESTORE_OR_FRESH = RESTORE .. ", or start over with --fresh"

--- For each kind of engine/runtime/backup/findings.h: what the damage costs, and the way on.
local DAMAGE = {
   backup = { "The backup cannot be restored", "use another backup, and make a new one" },
   store = { "The job does not start, fails when it reads this part, or gives wrong results",
      RESTORE_OR_FRESH },
   epochs = { "The job does not start, because it cannot tell what it has published",
      RESTORE_OR_FRESH },
   received = { "The job does not start: it needs this input, which it cannot get again",
      RESTORE_OR_FRESH },
   received_end = { "The job starts, but drops the input from there on, which no batch has read",
      "have it sent again" },
   rows = { "These rows cannot be published, and later ones wait behind them",
      RESTORE .. ", or give them up with --skip-epoch and that batch" },
   open_file = { "The job does not start",
      RESTORE .. ", or give the rows up with --assume-published and that folder" },
   letters = { "The job goes on, but this record is lost, and `tidemill retry` cannot use it",
      "fix the line, or remove it" },
   letters_mark = { "The job does not start",
      "start it once with --assume-published and the folder that it names" },
   past = { "The job goes on, but diff, replay and repairs cannot use this part of the past",
      "stop the job and remove the folder past, or wait until `keep` has dropped this part" },
   rights = { "The job does not start, or fails when it uses this",
      "give it to the job's user with chown, and let that user use it with chmod" },
}

local function path_of(folder, name)
   return name == "." and folder or folder:gsub("/+$", "") .. "/" .. name
end

--- @return table lists `damage` and `notes`
local function sort_findings(path, result)
   local sorted = { damage = {}, notes = {} }
   for _, found in ipairs(result.findings) do
      local is_outside = found.file:find("^/") or found.file:find("^%./")
      local entry = { file = is_outside and found.file or path_of(path, found.file),
         what = found.what }
      if found.kind ~= "note" then
         entry.part = found.kind
         entry.cost, entry.remedy = unpack(DAMAGE[result.is_backup and "backup" or found.kind])
      end
      table.insert(entry.cost and sorted.damage or sorted.notes, entry)
   end
   return sorted
end

local function log_findings(path, result)
   local sorted = sort_findings(path, result)
   for level, list in pairs { warn = sorted.notes, error = sorted.damage } do
      for _, found in ipairs(list) do engine.log(level, found.file .. ": " .. found.what) end
   end
end

--- Return the name for a job's backups: that of its data directory, as for a service.
local function name_of(data)
   local path = ("/" .. data):find("/%.%.?/*$") and engine.real_path(data) or data
   return path:match("([^/]+)/*$") or "job"
end

local function shows_progress(options)
   return options.shows_status and not options.json
end

-- --- check ---

local function print_report(path, result, sorted)
   for i, found in ipairs(sorted.damage) do
      printing.line(found.file .. ": " .. found.what)
      if (sorted.damage[i + 1] or {}).cost ~= found.cost then
         printing.line(("  %s. To go on, %s."):format(found.cost, found.remedy))
      end
   end
   for _, note in ipairs(sorted.notes) do
      printing.line("note: " .. note.file .. ": " .. note.what)
   end
   if result.damaged == 0 then
      printing.line(("%s is sound, up to batch %d"):format(path, result.batch))
   else
      printing.line(("%s is not sound: %s%s"):format(path, counted(result.damaged, "fault"),
         result.damaged > #sorted.damage and (", of which %d are listed"):format(#sorted.damage)
            or ""))
   end
end

function M.check(options)
   if s3.is_url(options.job or options.data) then
      return 2, "check: for a backup on S3, use `tidemill backup --verify`"
   end
   local result = engine.check { path = options.data, progress = shows_progress(options) }
   if result.error then return result.code, result.error end
   local sorted = sort_findings(options.data, result)
   if options.json then
      printing.json { data = options.data, sound = result.damaged == 0, batch = result.batch,
         keys = result.keys, faults = result.damaged,
         kind = result.is_backup and "backup" or result.is_running and "running" or "stopped",
         damage = sorted.damage, notes = sorted.notes }
   else
      print_report(options.data, result, sorted)
   end
   return result.damaged == 0 and 0 or 3
end

-- --- backup ---

--- @param given string a backup, or a folder of them
---@param job string? list only the backups of this job
---@return table? paths, the oldest of a job first; or nil, message, exit code
local function backups_at(options, given, job)
   local path, err, code = bucket.open(options, given)
   if not path then return nil, err, code end
   if options.is_one_backup then return { path } end
   if not options.bucket then
      if engine.backup_origin { path = path }.is_data then return { path } end
      if not engine.is_folder(path) then return nil, "there is no backup in " .. path, 2 end
   end
   local list = engine.list_backups { folder = path, job = job, bucket = options.bucket }
   if list.error then return nil, list.error, list.code end
   if not list[1] then
      return nil, ("there is no backup %sin %s"):format(job and "of " .. job .. " " or "", path), 2
   end
   for i, name in ipairs(list) do list[i] = path_of(path, name) end
   return list
end

--- Whether a backup has left its folder, as by the --keep of another command.
local function is_deleted(path, folder, options)
   local list = backups_at(options, folder)
   for _, listed in ipairs(list or {}) do
      if listed == path then return false end
   end
   return list ~= nil
end

--- @return integer? exit code; nil if the backup was deleted meanwhile
local function verify_one(path, folder, options)
   local result = engine.check { path = path, is_backup = true, bucket = options.bucket,
      progress = shows_progress(options) }
   if (result.error or result.damaged > 0) and is_deleted(path, folder, options) then
      engine.log("info", path .. " was deleted meanwhile")
      return nil
   end
   log_findings(path, result)
   if result.error or result.damaged > 0 then
      engine.log("error", result.error or path .. " is damaged, and cannot be restored")
      return result.code == 1 and 1 or 3
   end
   engine.log("info", ("%s is sound, up to batch %d"):format(path, result.batch))
   return 0
end

function M.verify(path, options)
   local list, err, code = backups_at(options, path)
   if not list then return code, err end
   local worst, failed = nil, 0
   for _, backup in ipairs(list) do
      code = verify_one(backup, path, options)
      if code then worst, failed = math.max(worst or 0, code), failed + math.min(code, 1) end
   end
   if not worst then return M.verify(path, options) end
   return worst, failed > 0 and #list > 1 and ("%d of %d backups failed"):format(failed, #list)
      or nil
end

local function tell_of_backup(options, made)
   local function tell(text, ...) engine.log("info", text:format(...)) end
   tell("%s is a %sbackup of %s, up to batch %d", made.path, options.verify and "verified " or "",
      (options.is_cluster and "the cluster of " or "") .. options.data, made.batch)
   if options.bucket then
      tell("sent %s of its %s", printing.size(made.bytes - made.shared), printing.size(made.bytes))
   elseif made.shared >= LARGE_BYTES and not options.into then
      tell("it shares %s with the job by hard links, so damage to these files affects both; --into "
         .. "makes a copy", printing.size(made.shared))
   elseif made.shared >= LARGE_BYTES then
      tell("it shares %s of its %s with the backup before", printing.size(made.shared),
         printing.size(made.bytes))
   end
   if made.removed > 0 then tell("removed %s", counted(made.removed, "old backup")) end
   if made.others > 0 and options.keep then
      engine.log("warn", ("--keep leaves %s of this name in %s alone: from another data directory, "
         .. "from before --fresh, or without a valid CONTENTS"):format(
         counted(made.others, "backup"), options.into))
   end
end

--- Check the backup's target, before the job is opened.
---@return integer? exit code, and a message, if the target cannot be used
function M.open_target(options)
   local path, err, code = bucket.open(options, options.into or options.folder)
   if not path then return code, err end
   local scheme = s3.other_scheme(path)
   if scheme and not engine.is_folder(scheme) then
      return 2, ("backup: %s would be a folder on this machine. For S3, write s3://BUCKET/PREFIX; "
         .. "for that folder, begin with ./"):format(scheme)
   end
   if options.is_one_backup then
      return 2, ("backup: %s is the name of a backup; give the folder that it is in"):format(path)
   end
end

--- Say what the failed backup of a cluster needs. Its systemd unit, for example, has no network by
--- default.
---@param options table
local function tell_of_needs(options)
   if options.end_cluster then return end
   engine.log("info", "the backup of a cluster needs its brokers, the job's secrets and a running "
      .. "instance; --instance-only copies just this data directory")
end

function M.make(options)
   local launch, err, code = require("tidemill.tools.moving").load_for_backup(options)
   if code then
      tell_of_needs(options)
      return code, err
   end
   options.is_cluster = launch ~= nil
   local made = engine.backup { data = options.data, folder = options.into or options.folder,
      job = options.into and name_of(options.data), keep = options.keep, verify = options.verify,
      launch = launch, end_cluster = options.end_cluster,
      bucket = options.bucket, progress = shows_progress(options) }
   log_findings(made.path or options.data, made)
   if made.path then tell_of_backup(options, made) end
   if launch and not made.path then tell_of_needs(options) end
   return made.code or 0, made.error
end

local function contradiction(options)
   if options.keep and not options.into then return "backup: --keep needs --into" end
   if options.end_cluster and not (options.into or options.folder) then
      return "backup: --end-cluster needs a folder for the backup"
   end
   if options.end_cluster and options.instance_only then
      return "backup: give --end-cluster or --instance-only, but not both"
   end
   if options.into and options.folder then
      return "backup: give a new folder, or --into with a folder of backups, but not both"
   end
   if (options.into or options.folder) == "" then return "backup: the folder's name is empty" end
end

--- Assign the arguments of `backup`. With --data, the only argument is the folder. A folder on S3
--- needs no --into.
---@return string? the backup that is only to be verified
---@return string? what is wrong
function M.read_words(options)
   if options.data and not options.folder then options.job, options.folder = nil, options.job end
   if s3.is_url(options.folder) and not options.into then
      options.into, options.folder = options.folder, nil
   end
   local err = contradiction(options)
   if err or options.into or options.folder then return nil, err end
   if not options.verify then
      return nil, "backup: give the job's name, or its data directory with --data, and a new folder"
   end
   local path = options.job or options.data
   return path, not path and "backup: --verify needs a backup, or a folder of them" or nil
end

-- --- restore ---

local function is_in_services(data)
   local services = engine.real_path(engine.services()) or engine.services()
   return data ~= nil and data:match("^(.*)/[^/]+$") == services
end

--- Restore an unknown job as a service if its backup came from a service, or if a service's script
--- has its name. Returns the owner for the restored data.
local function place_new_job(options, origin)
   if options.is_unknown and not options.job:find("/") and (is_in_services(origin.from)
      or engine.real_path(("%s/%s.lua"):format(SERVICE_SCRIPTS, options.job))) then
      options.data = engine.services() .. "/" .. options.job
   end
   -- On S3 the job's user writes the backup's list of contents, and must not be able to choose as
   -- whom a service's scripts run.
   local becomes_service = is_in_services(options.data)
      and (options.bucket or not is_in_services(origin.from))
   return becomes_service and SERVICE_USER or origin.owner
end

--- Only sources whose peers cannot send input again keep a log of their input.
local function has_received_input(data)
   return data ~= nil and engine.real_path(data .. "/received") ~= nil
end

local function warn_of_received_input(result, is_other)
   engine.log("warn", ("the job's input cannot be read again: what it has received after batch %d "
      .. "is not in the backup, although it was acknowledged. Unless the senders repeat it, the "
      .. "state lacks it, and rows with a key in databases will be overwritten or deleted")
      :format(result.batch))
   if result.aside and not is_other then
      engine.log("warn", ("the state with that input is in %s; keep that. To go back, restore it "
         .. "before the next start"):format(result.aside))
   end
end

local function tell_of_next_start(options, is_received)
   if not options.publish_again then
      engine.log("info", "if a folder or database has newer results, the job will not start; then "
         .. "restore with --publish-again")
   elseif is_received then
      engine.log("info", "the next start sets newer results in folders aside, in FOLDER/.newer-N")
   else
      engine.log("info", "the next start removes newer results in folders, or sets them aside, and "
         .. "sends the rest again: S3, remote folders and servers then have them twice")
   end
end

---@param options table
---@param result table
local function tell_of_cluster(options, result)
   if result.aside then
      engine.log("info", ("the previous data, with any dead letters, is in %s")
         :format(result.aside))
   end
   engine.log("info", "this is the backup of a cluster: stop all instances. Then remove the option "
      .. "cluster from the script, or give it a new id and run `tidemill cluster adopt`")
   engine.log("info", options.publish_again
      and "rows that the cluster wrote after the backup stay, also in folders, and are "
         .. "written again"
      or "if the cluster went on after the backup, restore with --publish-again")
end

---@param aside string
---@param is_other boolean?
local function tell_of_aside(aside, is_other)
   engine.log(is_other and "warn" or "info", ("the previous data is in %s%s"):format(aside,
      is_other and "; that is another job, one that was started afresh, or a cluster's instance"
         or "; remove that when the job runs well"))
end

local function tell_of_restore(options, backup, result, is_other)
   engine.log("info", ("%s is restored from %s, up to batch %d"):format(options.data, backup,
      result.batch))
   if result.is_of_cluster then return tell_of_cluster(options, result) end
   local is_received = has_received_input(options.data)
      or not is_other and has_received_input(result.aside)
   local is_lost = is_received and not result.has_only_snapshots
   if is_lost then warn_of_received_input(result, is_other) end
   if result.aside and (is_other or not is_lost) then tell_of_aside(result.aside, is_other) end
   tell_of_next_start(options, is_received)
end

--- The newest backup may be of a job that began from nothing after its data was lost.
---@return string? why no backup of the list can be chosen
---@return integer? exit code, if it is not 2
local function refusal_to_choose(options, list)
   local folder, seen, newest = options.backup, {}, {}
   for i = #list, 1, -1 do
      local origin = engine.backup_origin { path = list[i], bucket = options.bucket }
      if origin.error then return origin.error, origin.code end
      if origin.store and origin.batch and not seen[origin.store] then
         seen[origin.store] = true
         newest[#newest + 1] = ("%s, up to batch %d"):format(list[i], origin.batch)
      end
   end
   return #newest > 1 and ("%s has backups of %d data directories with this name, as after --fresh "
      .. "or a loss. Name the one to restore; the newest of each is %s"):format(folder, #newest,
      table.concat(newest, "; ")) or nil
end

local function restore_newest(options, list)
   local backup = list[#list]
   local origin = engine.backup_origin { path = backup, bucket = options.bucket }
   if origin.error then return origin.code, origin.error end
   local owner = place_new_job(options, origin)
   local before = engine.backup_origin { path = options.data }.store
   local result = engine.restore { backup = backup, data = options.data, owner = owner,
      publish_again = options.publish_again, bucket = options.bucket,
      progress = shows_progress(options) }
   log_findings(backup, result)
   if result.error then
      local older = result.damaged > 0 and list[#list - 1]
      return result.code, finding.explain(options, result.error)
         .. (older and "; the backup before it is " .. older or "")
   end
   tell_of_restore(options, backup, result, before and origin.store and before ~= origin.store)
   return 0
end

function M.restore(options)
   if not options.job and not options.data then
      return 2, "restore: name the job, or its data directory with --data"
   end
   if s3.is_url(options.data or options.job) then
      return 2, "restore: a job cannot be on S3; write `tidemill restore s3://BUCKET/PREFIX JOB`"
   end
   local ok, err, code = finding.locate(options)
   if not ok then return code, err end
   local list
   list, err, code = backups_at(options, options.backup, name_of(options.data))
   if not list then return code, err end
   err, code = refusal_to_choose(options, list)
   if err then return code or 2, err end
   return restore_newest(options, list)
end

return M
