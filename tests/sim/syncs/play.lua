--- A seed of syncs: input flows, the job and its target meet faults, and audits judge the target.
---
--- Besides `job` and `target`, the state `s` has what an audit needs, mostly as sets of keys:
---
---     foreign         rows of another program
---     may_delete      those that were there at a `sync --delete`
---     emptied         rows that the job will miss, unless it finds another one in their table
---     unknown         rows that may be wrong without the job knowing
---     damaged         rows that may stay wrong, if they become final before a sync
---     maybe_stale     likewise, but only by being there
---     is_unsure       after --fresh, or some restores: only --delete deletes rows
---     is_dismissed    a command may have ended the trouble of stale rows that no sync finds
---     is_loss_unseen  the job may not have connected since its target has lost rows
local audit = require "syncs.audit"
local make_job = require "syncs.jobs"
local operator = require "syncs.operator"
local targets = require "syncs.targets"
local world = require "world"

local random = math.random

local FAR_MS = 1800000000000 -- a window that never closes

local function copy_of(set)
   local copy = {}
   for key, value in pairs(set) do copy[key] = value end
   return copy
end

local function add_keys(set, keys)
   for key in pairs(keys) do set[key] = true end
end

--- Edit the target.
---@return table keys whose rows have changed
local function damage(s, counter, edit)
   s.target:await_turn()
   local before, keys = s.target:rows(), {}
   edit()
   local after = s.target:rows()
   for key, value in pairs(before) do keys[key] = after[key] ~= value or nil end
   for key, value in pairs(after) do keys[key] = before[key] ~= value or nil end
   for key in pairs(keys) do
      s.damaged[key], s.foreign[key] = true, key:find("^%-") and after[key] and true or nil
   end
   world.count(counter)
   world.trace("the target: " .. counter)
   return keys
end

--- Which rows a sync may delete now depends on whether the job remembers to have made the table.
---@param may_make boolean? the job may take a table that it creates now for the first one
local function doubt_ownership(s, may_make)
   local t = s.target
   if t.owns == nil and (t.is_owned or may_make and s.job.edition == 2) then t.is_owned = nil end
end

--- Whether the job corrects all rows as soon as it knows of a reason.
local function heals(s) return s.job.edition == 2 and s.target.is_owned and not s.is_unsure end

-- --- faults of the job ---

local faults = {}

function faults.kill() operator.kill(random(2) == 1) end

function faults.stop() world.send("stop") end

function faults.back_up(s)
   operator.bring_up(s)
   local backup = { has_table = s.target:exists() and next(s.target:rows()) ~= nil }
   backup.rows, backup.target_number = s.target:rows(), s.target.number
   backup.is_unsure = s.is_unsure
   backup.number = world.back_up()
   if backup.number then table.insert(s.backups, backup) end
   world.count("backups")
end

--- What a restore may leave wrong.
local function excuse_restore(s, backup)
   local rows = s.target:rows()
   if not backup.has_table or backup.target_number ~= s.target.number then
      doubt_ownership(s, true)
   end
   if not heals(s) or not s.job.is_windowed then add_keys(s.maybe_stale, rows) end
   if s.job.edition == 2 then return end
   for key, value in pairs(backup.rows) do
      if rows[key] ~= value then s.damaged[key] = true end
   end
end

--- A newer backup counts on final rows that the sync after this restore may delete.
function faults.restore(s)
   if not s.backups[1] then return faults.back_up(s) end
   local index, publishes_again = random(#s.backups), random(3) > 1
   local backup = s.backups[index]
   operator.take_down()
   world.trace(("restore backup %d%s"):format(backup.number,
      publishes_again and " --publish-again" or ""))
   world.restore(backup.number, publishes_again)
   if not publishes_again then world.allow_refusal(true) end
   world.count("restores")
   while s.job.open_ms and s.backups[index + 1] do table.remove(s.backups) end
   s.is_unsure = s.is_unsure or backup.is_unsure or s.job.has_only_added
   excuse_restore(s, backup)
end

function faults.start_afresh(s)
   operator.take_down()
   world.trace("start with --fresh")
   world.prepare("--fresh")
   world.start(false)
   world.wait()
   world.count("fresh_starts")
   s.backups, s.copies, s.is_unsure = {}, {}, true
   if not s.target:exists() then doubt_ownership(s, true) end
   add_keys(s.maybe_stale, s.target:rows())
end

local function reload(s)
   if random(3) > 1 then operator.bring_up(s) else operator.take_down() end
   operator.deploy(s)
   if world.is_up() and not world.send("reload") then operator.take_down() end
end

function faults.edit_script(s)
   s.job:edit()
   reload(s)
   world.count("edited_scripts")
   add_keys(s.maybe_stale, s.target:rows())
end

--- The new target lacks the rows that are final already.
function faults.move_output(s)
   audit(s) -- or rows might wait for the old one
   s.backups = {}
   faults.back_up(s)
   add_keys(s.damaged, s.target:rows())
   s.target:move()
   s.copies, s.foreign, s.may_delete, s.unknown = {}, {}, {}, {}
   reload(s)
   world.count("new_outputs")
end

--- A sync that may be killed, and whose answer nobody reads.
function faults.sync(s)
   operator.begin_sync(s, random(3) == 1, false)
   s.is_dismissed = not s.target.can_be_read or s.target.owns == false
   if random(2) == 1 then operator.kill(true) end
   world.wait()
end

--- Such a backup holds the sync, which is published again after a restore.
function faults.sync_and_back_up(s)
   local deletes = s.target.can_be_read and random(2) == 1
   for key in pairs(s.foreign) do s.may_delete[key] = deletes or s.may_delete[key] end
   operator.begin_sync(s, false, deletes)
   s.is_dismissed = not s.target.can_be_read or s.target.owns == false
   world.wait()
   faults.back_up(s)
end

-- --- faults of a table ---

function faults.drop_table(s)
   if not s.target:exists() then return end
   damage(s, "dropped_tables", function() s.target:run "DROP TABLE $t" end)
   if not s.target:is_marked() then doubt_ownership(s, true) end
   s.is_loss_unseen = true
end

--- A job that is connected does not notice this, nor does one of the first edition.
function faults.empty_table(s)
   if not s.target:exists() then return end
   if random(3) > 1 then operator.take_down() end
   local keys = damage(s, "emptied_tables", function() s.target:run "DELETE FROM $t" end)
   s.emptied = s.emptied or {}
   add_keys((world.is_up() or s.job.edition == 1) and s.unknown or s.emptied, keys)
end

function faults.save_target(s)
   s.target:await_turn()
   table.insert(s.copies, { db = s.target:save(), unknown = copy_of(s.unknown) })
end

function faults.restore_target(s)
   if not s.copies[1] then return faults.save_target(s) end
   local copy = s.copies[random(#s.copies)]
   if random(2) == 1 then operator.take_down() end
   damage(s, "restored_targets", function() s.target:restore(copy.db) end)
   add_keys(s.unknown, copy.unknown)
   if not s.target:is_marked() then doubt_ownership(s, true) end
   s.is_loss_unseen = true
   world.allow_refusal(true)
end

function faults.add_foreign_row(s)
   if not s.target:exists() then return end
   local start = random(3) > 1 and FAR_MS or 0
   local key = "-" .. random(9) .. (s.job.is_windowed and "@" .. start or "")
   add_keys(s.unknown, damage(s, "foreign_rows", function() s.target:put(key, "1") end))
   add_keys(s.unknown, s.emptied or {})
end

function faults.edit_row(s)
   s.target:await_turn()
   local keys = {}
   for key in pairs(s.target:rows()) do keys[#keys + 1] = not s.foreign[key] and key or nil end
   table.sort(keys)
   if not keys[1] then return end
   local key, value = keys[random(#keys)], random(2) == 1 and "-1" or nil
   add_keys(s.unknown, damage(s, "edited_rows", function() s.target:put(key, value) end))
end

faults.audit = audit

-- --- the history ---

local OF_JOBS = {
   "kill", "kill", "stop", "restore", "restore", "restore", "edit_script", "edit_script",
   "sync", "sync_and_back_up", "audit",
}
local OF_TABLES = {
   "drop_table", "empty_table", "restore_target", "restore_target", "add_foreign_row",
   "add_foreign_row", "edit_row",
}

local RARE = { "start_afresh", "move_output" }

local function write_changes(s, count)
   local lines = {}
   for i = 1, count do lines[i] = s.job:change() end
   operator.write(lines)
end

local function choose_fault(s)
   local list = s.target.can_be_read and random(5) <= 2 and OF_TABLES or OF_JOBS
   list = random(20) == 1 and RARE or list
   return faults[list[random(#list)]]
end

--- A start may begin with a sync.
local function disturb_start(s)
   operator.start(s)
   if random(4) == 1 then faults.back_up(s) else operator.kill(true) end
end

local function play_round(s)
   if s.job.has_phases and random(4) == 1 then s.job:jump() end
   if random(4) > s.quietness then write_changes(s, random(25)) end
   if random(4) > 1 then operator.start(s) end
   world.sleep(math.min(random(3000), 1500))
   if random(4) == 1 then faults.back_up(s) end
   if random(4) == 1 and s.target.can_be_read then faults.save_target(s) end
   choose_fault(s)(s)
   if not world.is_up() and random(3) == 1 then disturb_start(s) end
end

return function(seed)
   math.randomseed(seed)
   local has_rocksdb = random(20) == 1
   world.machine("m", has_rocksdb, false)
   world.make_folder("m/in")
   local s = {
      job = make_job(has_rocksdb), backups = {}, copies = {}, foreign = {}, may_delete = {},
      unknown = {}, damaged = {}, maybe_stale = {}, quietness = random(0, 3),
   }
   s.target = targets.make(s.job)
   operator.deploy(s)
   write_changes(s, random(30))
   for _ = 1, random(4, 14) do play_round(s) end
   audit(s)
end
