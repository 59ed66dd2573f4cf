--- Stands in for the publisher of an output (engine/pipeline/output/remote.h). A later commit
--- records that a batch was sent, so after a crash, that batch and some before it come again.
local json = require("tidemill.values.records").json
local marks = require "tidemill.connectors.kit.marks"
local records = require "tidemill.connectors.lua.records"
local session = require "tidemill.connectors.lua.session"

local ROUNDS_MAX = 50

---@alias tidemill.KitLeft { number: integer, recipients: string? }

---@class tidemill.KitPublisher
---@field trial tidemill.KitTrial
---@field test tidemill.KitTest
---@field id string no other trial has it, since a real server may remember ids and marks
---@field time_ms number of the first batch
---@field published integer the last batch that was confirmed
---@field sent integer the last batch that was begun
---@field mark string? the target's
---@field batch table[]? the batch that is being sent
---@field left table<integer, tidemill.KitLeft[]> by the number of a batch that was begun
---@field rounds integer

--- Store the mark of another output, which has sent its first batch.
---@param p tidemill.KitPublisher
---@param sender table the session
---@param name string
local function put_neighbour(p, sender, name)
   local count = #p.test.batches[1]
   p.trial:note("another output stores its mark")
   sender:read_mark(name)
   sender:put_mark(name, marks.after(1, count, count))
end

--- Read the mark and judge it. A new target gets its first mark.
---@param p tidemill.KitPublisher
---@param sender table the session
---@return boolean? ok, string? err
local function claim(p, sender)
   local name = p.test.job .. "/" .. p.id
   local mark, err = sender:read_mark(name)
   if mark == nil then return nil, err end
   local verdict = marks.judge(mark or "", p.published, p.sent)
   if verdict == marks.UNUSED then
      p.mark = marks.after(0, 0, 0)
      local ok, why = sender:put_mark(name, p.mark)
      if not (ok and p.trial.variant.has_neighbour) then return ok, why end
      p.sent = 1
      put_neighbour(p, sender, name .. "-other")
      return claim(p, sender)
   elseif verdict ~= marks.GOOD then
      p.trial:give_up(("read_mark returns %s, but %s; the job would refuse to go on"):format(
         mark and ("%q"):format(mark) or "nothing",
         p.mark and ("the last mark was %q"):format(p.mark) or "no mark has this name"))
   end
   p.mark = mark
   return true
end

--- Give the session some of a batch's rows.
---@param p tidemill.KitPublisher
---@param sender table
---@param number integer of the batch
---@param list tidemill.KitLeft[]
---@return boolean? ok, string? err
local function send_rows(p, sender, number, list)
   local batch, rows, keys, numbers, recipients = p.test.batches[number], {}, {}, {}, {}
   for i, left in ipairs(list) do
      local one = batch[left.number]
      rows[i] = type(one.row) == "table" and records.decode(json.encode(one.row)) or one.row
      keys[i], numbers[i], recipients[i] = one.key, left.number, left.recipients
   end
   local last = numbers[#list]
   local mark = p.mark and marks.after(number, last, #batch)
   p.batch = batch
   p.trial:note(numbers[2] and ("send gets rows %d to %d"):format(batch[numbers[1]].number,
      batch[last].number) or "send gets row " .. batch[last].number)
   local about = {
      prefix = p.id .. "-" .. number, epoch = number, numbers = numbers, total = #batch,
      time_ms = p.time_ms + number * 1000, name = p.test.job .. "/" .. p.id, mark = mark,
      previous_mark = p.mark, keys = keys, recipients = recipients, is_last = p.rounds > 0,
   }
   local ok, err = sender:send(rows, about)
   if ok and p.trial.variant.commits_late then
      session.new(sender.use, sender.call, { job = p.test.job }):send(rows, about)
   end
   if ok then p.mark = mark end
   return ok, err
end

--- Send those rows of a batch that are left, or that the target's mark does not cover.
---@param p tidemill.KitPublisher
---@param sender table
---@param use table
---@param number integer
---@return boolean? ok, string? err
local function send_batch(p, sender, use, number)
   local count, todo, left = #p.test.batches[number], not p.mark and p.left[number], {}
   if not todo then
      todo = {}
      for n = p.mark and marks.rows_of(p.mark, number, count) + 1 or 1, count do
         todo[#todo + 1] = { number = n }
      end
   end
   p.sent, p.left[number] = math.max(p.sent, number), left
   local rows_max = p.trial.variant.rows_max or use.options.max_rows
   for first = 1, #todo, rows_max do
      local last = math.min(#todo, first + rows_max - 1)
      local ok, err = send_rows(p, sender, number, table.move(todo, first, last, 1, {}))
      table.move(sender.left, 1, #sender.left, #left + 1, left)
      if not ok then
         table.move(todo, last + 1, #todo, #left + 1, left)
         return nil, err
      end
   end
   return true
end

--- One connection and one round (engine/pipeline/output/round.h): send all that is left.
---@param p tidemill.KitPublisher
---@param sender table
---@param use table
---@return boolean? ok, string? err
local function publish(p, sender, use)
   if use.definition.read_mark then
      local ok, err = claim(p, sender)
      if not ok then return nil, err end
   end
   for number = p.published + 1, #p.test.batches do
      local ok, err = send_batch(p, sender, use, number)
      if not ok or p.trial.ending then return nil, err end
      if p.published == number - 1 and not p.left[number][1] then
         p.published = number
         p.trial:point(("batch %d is done"):format(number))
      end
   end
   return true
end

--- Returns if the engine should begin another round.
---@param p tidemill.KitPublisher
---@param sender table
local function pause(p, sender)
   local why = sender.why_left or "rows are left"
   p.trial:note("rows wait: " .. why)
   p.trial:sleep(sender.pause_ms)
   p.rounds = p.rounds + 1
   if p.rounds >= ROUNDS_MAX and not p.trial:wait() then
      p.trial:give_up("rows wait for ever: " .. why)
   end
end

---@param trial tidemill.KitTrial
---@param test tidemill.KitTest
---@param server table what the test's `server` has returned
---@return tidemill.KitRole
return function(trial, test, server)
   local p = { trial = trial, test = test, published = 0, sent = 0, time_ms = trial.now_ms,
      left = {}, rounds = 0, id = ("%x-%d"):format(trial.now_ms, test.trial_count) }
   local role = { calls = {}, refused = {} }

   function role.calls.refuse(_, request)
      role.refused[p.batch[request.number].number] = true
      return true
   end

   function role.has_unsynced() return p.published > 0 end

   function role.restart(loses_unsynced)
      if loses_unsynced then p.published = 0 end
      p.left = {}
      trial:note("the job starts again")
   end

   function role.rows()
      local rows
      repeat
         rows = server.stored()
         if type(rows) ~= "table" then error("stored must return a list of rows", 0) end
      until not (test.compare(rows)[1] and trial:wait())
      return rows
   end

   function role.live(use, call)
      local sender = session.new(use, call, { job = test.job, once = false })
      while true do
         local ok, err = publish(p, sender, use)
         if ok and p.published == #test.batches then return end
         if ok then pause(p, sender) else trial:fail(err) end
      end
   end

   return role
end
