--- Lets the job catch up, and judges its target: as it is, by `sync --check`, and after a sync.
--- `s` is the state of a seed (play.lua).
local operator = require "syncs.operator"
local world = require "world"

local REST_MS, TRIES = 4000, 4
local OF_JOB, ALL = { "missing", "changed" }, { "missing", "changed", "extra" }

local function fail(format, ...) error("wrong: " .. format:format(...), 0) end

local function sorted_keys(...)
   local keys, seen = {}, {}
   for _, set in ipairs { ... } do
      for key in pairs(set) do
         if not seen[key] then keys[#keys + 1], seen[key] = key, true end
      end
   end
   table.sort(keys)
   return keys
end

--- A final row is as some form has made it. If a form drops it, it may be anything.
---@return table rows as Job:rows, with `is_optional`
local function wanted_rows(job)
   local rows = job:rows()
   for i = 1, job.open_ms and #job.forms - 1 or 0 do
      local earlier = job:rows(job.forms[i])
      for _, key in ipairs(sorted_keys(rows, earlier)) do
         local row = rows[key] or earlier[key]
         if row.is_final then
            row.is_optional = row.is_optional or not (rows[key] and earlier[key])
            for value in pairs((earlier[key] or row).values) do row.values[value] = true end
            rows[key] = row
         end
      end
   end
   return rows
end

--- No sync brings a final row back, so it must be right unless somebody has damaged it.
local function judge_final(s, key, row, value)
   if row.values[value] then return true end
   if s.damaged[key] or row.is_optional then return false end
   fail("the final row %s is %s, and not %s", key, value or "gone", sorted_keys(row.values)[1])
end

local function judge_foreign(s, rows)
   for _, key in ipairs(sorted_keys(s.foreign)) do
      local must_stay = s.job:may_be_final(key)
         or s.target.is_owned == false and not s.may_delete[key]
      if must_stay and not rows[key] then fail("the foreign row %s is gone", key) end
   end
end

local function sort_wanted(s, found, key, row, value)
   if row.is_final then
      found.lost = found.lost + (judge_final(s, key, row, value) and 0 or 1)
   elseif not row.values[value] then
      table.insert(value and found.changed or found.missing, key)
   end
   if row.values[value] and next(row.values, (next(row.values))) then
      found.unsure = found.unsure + 1
   end
end

--- Compare the target with the oracle.
---@return table found lists of keys: `missing`, `changed`, `extra`; and `unsure`, the number of
---   rows that are right but may not be the job's, since several rows or forms have their key;
---   and `lost`, that of wrong final rows, which the job may keep a little longer than it must
local function compare(s, wanted)
   local found = { missing = {}, changed = {}, extra = {}, unsure = 0, lost = 0 }
   local rows = s.target:rows()
   judge_foreign(s, rows)
   for _, key in ipairs(sorted_keys(wanted, rows)) do
      if wanted[key] then
         sort_wanted(s, found, key, wanted[key], rows[key])
      elseif not s.job:may_be_final(key) then
         table.insert(found.extra, key)
      elseif not (s.foreign[key] or s.damaged[key] or s.maybe_stale[key]) then
         fail("the stale row %s has become final", key)
      end
   end
   return found
end

---@return string? text about the first difference that is not excused
local function first_of(found, problems, excused)
   for _, problem in ipairs(problems) do
      for _, key in ipairs(found[problem]) do
         if not excused[key] then return ("the row %s is %s"):format(key, problem) end
      end
   end
end

--- Without a command, the target is right, or the job says that it may not be. In v2 it says so
--- only of rows that it may not delete.
local function judge_unaided(s, found)
   local trouble = world.trouble()
   local wrong = first_of(found, OF_JOB, s.unknown)
   local extra = not s.is_dismissed and first_of(found, { "extra" }, s.unknown)
   local any = wrong or extra
   if trouble then
      world.count("troubles")
   elseif any then
      fail("%s, and there is no trouble", any)
   end
   return wrong, extra
end

local function judge_healing(s, wrong, extra)
   local left = wrong or s.target.is_owned and not s.is_unsure and extra
   if s.job.edition == 2 and left then fail("%s, until a command", left) end
end

local function judge_check(s, found)
   local before, report = s.target:rows(), operator.sync(s, true)
   local after = s.target:rows()
   for _, key in ipairs(sorted_keys(before, after)) do
      if before[key] ~= after[key] then fail("a check has changed the row %s", key) end
   end
   if report.unread == s.target.can_be_read then fail("the report's `unread` is wrong") end
   if report.unread then return end
   local more_missing = report.missing - #found.missing
   local more_changed = report.changed - #found.changed
   if report.extra ~= #found.extra or more_missing < 0 or more_changed < 0
      or more_missing > found.lost or more_missing + more_changed > found.lost + found.unsure then
      fail("a check has not found these missing, changed and extra rows: %s; %s; %s",
         table.concat(found.missing, " "), table.concat(found.changed, " "),
         table.concat(found.extra, " "))
   end
   world.count("differences", report.missing + report.changed + report.extra)
end

local function judge_writes(s, wanted, before, after)
   for _, key in ipairs(sorted_keys(before, after)) do
      local is_right = after[key] and wanted[key] and wanted[key].values[after[key]]
      if before[key] ~= after[key] and not is_right and (after[key] or s.job:may_be_final(key)) then
         fail("a sync has changed the row %s to %s", key, after[key] or "nothing")
      end
   end
end

---@return table found
local function judge_sync(s, wanted)
   local deletes = s.target.can_be_read and math.random(4) == 1
   for key in pairs(s.foreign) do s.may_delete[key] = deletes or s.may_delete[key] end
   local before = s.target:rows()
   operator.sync(s, false, deletes)
   judge_writes(s, wanted, before, s.target:rows())
   local found = compare(s, wanted)
   local is_exact = deletes or s.target.is_owned and not s.is_unsure
   local wrong = first_of(found, is_exact and ALL or OF_JOB, {})
   if wrong then fail("%s after a sync", wrong) end
   found.unsure, found.lost = 0, 0
   return found
end

--- A job notices a loss when it connects.
local function catch_up(s)
   operator.write { s.job:tick() }
   if s.is_loss_unseen then operator.take_down() end
   for _ = 1, TRIES do
      operator.bring_up(s)
      world.sleep(REST_MS)
      if world.is_up() then return end
   end
   fail("the job does not stay up")
end

local function count_rows(s, wanted)
   local rows = s.target:rows()
   for key, row in pairs(wanted) do
      world.count(row.is_final and "final_rows" or "current_rows", rows[key] and 1 or 0)
   end
   for key in pairs(s.foreign) do world.count("kept_foreign_rows", rows[key] and 1 or 0) end
end

return function(s)
   world.trace("an audit")
   catch_up(s)
   world.trace(("the watermark is %d"):format(s.job.watermark))
   world.allow_refusal(false)
   local wanted = wanted_rows(s.job)
   local found = compare(s, wanted)
   judge_healing(s, judge_unaided(s, found))
   judge_check(s, found)
   found = judge_sync(s, wanted)
   operator.bring_up(s)
   local trouble = not found.extra[1] and s.target:exists() and world.trouble()
   if trouble then fail("the target is right, and there is a trouble: %s", trouble) end
   judge_check(s, found)
   count_rows(s, wanted)
   for key, row in pairs(wanted) do
      if not row.is_final then s.damaged[key] = nil end
   end
   s.unknown, s.is_loss_unseen, s.is_dismissed = {}, false, false
   s.is_unsure = s.is_unsure and found.extra[1] ~= nil
   s.emptied = nil
   for _, key in ipairs(found.extra) do s.unknown[key], s.damaged[key] = true, true end
end
