--- The rows of one request of the engine, and what becomes of each. Pure.
local make_batch = require("tidemill.connectors.lua.batch").new
local merged = require("tidemill.values.collections").merged

local M = {}

local ALL = "" -- in place of the names of recipients
local RECIPIENT = "\0" -- keeps their names apart from keys, in the holds
-- What the engine stores as a row's recipients may begin with AHEAD, and may then be NOBODY. No
-- name has a control character.
local AHEAD, NOBODY = "\1", "\2"

---@class tidemill.Sender
---@field send fun(rows: any[], batch: table): number? the pause in ms that the server has asked for
---@field refuse fun(index: integer, number: integer, why: string)
---@field warn fun(name: "orphans"|"overtaken"|"unchecked", count: integer)
---@field mask fun(text: string): string
---@field fail fun(message: string)
---@field order (fun(row: any): string?)?
---@field recipients string[]?
---@field replaces boolean a row replaces the earlier rows of its key
---@field has_marks boolean

---@alias tidemill.RowsAhead table<string, tidemill.RowPlace> each key's last row that went early

---@class tidemill.Parcel
---@field rows any[]
---@field about table as for Session:send
---@field numbers integer[]
---@field needs (string|false)[] of each row: the recipients that lack it, a line each, or ALL
---@field went_ahead table<integer, true> probes that have passed rows of their key. They stay in
---   the data directory while those rows wait, so that a restart knows of them
---@field sender tidemill.Sender
---@field holds tidemill.Holds
---@field ahead tidemill.RowsAhead
---@field last_taken integer? the row that the target has taken last, which may be a deletion
---@field failed_alone table<integer, true> rows that the target has rejected
---@field sent integer rows that the target has taken
---@field put_off integer rows that it has put off
---@field asked_ms number
---@field has_worked boolean? the target has taken one of the rows
---@field has_moved boolean some row is settled, or has fewer recipients
---@field why string? of the last row that was put off or rejected
local Parcel = {}
Parcel.__index = Parcel

---@param stored string? a row's recipients, as Parcel:left has given them
---@return string|false need
---@return true? went_ahead
local function read_need(stored)
   if not stored or stored:sub(1, 1) ~= AHEAD then return stored or ALL end
   return stored:sub(2) ~= NOBODY and stored:sub(2), true
end

---@param rows any[]
---@param about table
---@return tidemill.Parcel
function M.new(rows, about)
   local numbers, needs, recipients = about.numbers or {}, {}, about.recipients or {}
   local went_ahead = {}
   for i = 1, #rows do
      numbers[i] = numbers[i] or (about.first or 0) + i
      needs[i], went_ahead[i] = read_need(recipients[i])
   end
   about.keys, about.deleted, about.orders = about.keys or {}, about.deleted or {},
      about.orders or {}
   about.total = about.total or numbers[#rows] or 0
   return setmetatable({ rows = rows, about = about, numbers = numbers, needs = needs, sent = 0,
      failed_alone = {}, put_off = 0, asked_ms = 0, has_moved = false, went_ahead = went_ahead,
   }, Parcel)
end

---@param i integer
---@return string? key whose rows keep their order
function Parcel:order_of(i)
   if self.sender.order then return self.sender.order(self.rows[i]) end
   return self.about.keys[i] or self.about.orders[i]
end

---@return { number: integer, recipients: string? }[] the rows that the engine must bring back
function Parcel:left()
   local left = {}
   for i, need in ipairs(self.needs) do
      local names = self.went_ahead[i] and AHEAD .. (need or NOBODY) or need
      if names then
         left[#left + 1] = { number = self.numbers[i], recipients = names ~= ALL and names or nil }
      end
   end
   return left
end

---@param after integer
---@return integer[]
function Parcel:left_after(after)
   local list = {}
   for i = after + 1, #self.needs do list[#list + 1] = self.needs[i] and i or nil end
   return list
end

--- Whether a row is left, and a later row of its key must not simply pass it. A row that was
--- rejected by itself may be passed, unless it could overwrite that row later.
---@param i integer
---@return boolean
function Parcel:is_in_the_way(i)
   return self.needs[i] ~= false and (self.sender.replaces or not self.failed_alone[i])
end

---@param i integer
---@return boolean
function Parcel:is_overtaken(i)
   local ahead, epoch = next(self.ahead) and self.ahead[self:order_of(i)], self.about.epoch or 0
   if not ahead then return false end
   return epoch < ahead[1] or epoch == ahead[1] and self.numbers[i] < ahead[2]
end

--- The rows that are left, in lists that each go to the same recipients.
---@return integer[][]
function Parcel:groups()
   local groups, last = {}, nil
   for i, need in ipairs(self.needs) do
      if need and need ~= last then last, groups[#groups + 1] = need, {} end
      if need then table.insert(groups[#groups], i) end
   end
   return groups
end

---@param i integer
---@param need string|false
---@param is_sent boolean?
function Parcel:set(i, need, is_sent)
   self.needs[i], self.has_moved = need, true
   if is_sent and not need then self.sent = self.sent + 1 end
end

---@param i integer
---@param why string
function Parcel:refuse(i, why)
   self.sender.refuse(i, self.numbers[i], why)
   self:set(i, false)
end

--- Split the recipients that lack a row.
---@param need string
---@return string[]? free nil if the connector has no recipients
---@return string[] held
function Parcel:split(need)
   if not self.sender.recipients then return nil, {} end
   local free, held = {}, {}
   for _, name in ipairs(self.sender.recipients) do
      if need == ALL or ("\n" .. need .. "\n"):find("\n" .. name .. "\n", 1, true) then
         table.insert(self.holds:has(RECIPIENT .. name) and held or free, name)
      end
   end
   return free, held
end

---@param list integer[]
---@return integer[] those that are neither settled nor held by their key
function Parcel:unheld(list)
   local free, holds = {}, self.holds
   if holds.is_full then return free end
   for _, i in ipairs(list) do
      if self.needs[i] and not (holds.count > 0 and holds:has(self:order_of(i))) then
         free[#free + 1] = i
      end
   end
   return free
end

---@param list integer[]
---@param recipients string[]?
---@return any[] rows, table batch, tidemill.Answers answers
function Parcel:pack(list, recipients)
   local about, sender, rows, numbers, keys, deleted = self.about, self.sender, {}, {}, {}, {}
   for at, i in ipairs(list) do
      rows[at], numbers[at] = self.rows[i], self.numbers[i]
      keys[at], deleted[at] = about.keys[i], about.deleted[i]
   end
   return rows, make_batch {
      about = about, numbers = numbers, keys = keys, deleted = deleted, recipients = recipients,
      order_of = function(at) return self:order_of(list[at]) end,
      refuse = function(at, why) sender.refuse(list[at], numbers[at], why) end,
      mask = sender.mask, fail = sender.fail, has_marks = sender.has_marks,
   }
end

--- A row that is left must not later overwrite a newer row of its key, so it counts as taken too.
---@param list integer[]
---@param answers tidemill.Answers
---@param has_returned boolean a row without an answer is taken
---@return boolean[] is_taken by index in `list`
function Parcel:find_taken(list, answers, has_returned)
   local is_taken, has_newer, keys = {}, {}, self.about.keys
   for at = 1, #list do
      is_taken[at] = not answers.refused[at]
         and (answers.confirmed[at] or has_returned and not answers.waits[at])
   end
   local has_gaps = not has_returned or next(answers.waits)
   for at = self.sender.replaces and has_gaps and #list or 0, 1, -1 do
      is_taken[at] = is_taken[at] or has_newer[keys[list[at]]]
      has_newer[keys[list[at]] or false] = is_taken[at]
   end
   return is_taken
end

---@param list integer[]
---@param answers tidemill.Answers
---@return string|false need of the rows that were taken
---@return boolean is_for_anyone some recipient has not been put off
function Parcel:hold_recipients(list, answers)
   for name, why in pairs(answers.busy) do
      self.holds:add(RECIPIENT .. name)
      self.why, self.put_off = why, self.put_off + #list
   end
   local free, held = self:split(self.needs[list[1]] or ALL)
   return held[1] and table.concat(held, "\n") or false, not free or free[1] ~= nil
end

---@param list integer[]
---@param answers tidemill.Answers
---@param has_failed boolean `send` has raised an error, so only confirmed rows count
---@return boolean has_taken the target has stored a row; a deletion proves nothing
---@return integer[] rejected
function Parcel:settle(list, answers, has_failed)
   local need, is_for_anyone = self:hold_recipients(list, answers)
   local is_taken = self:find_taken(list, answers, not (has_failed or answers.rejected))
   local has_taken, rejected = false, {}
   for at, i in ipairs(list) do
      if answers.refused[at] then
         if not has_failed then self:set(i, false) end
      elseif is_taken[at] and is_for_anyone then
         self:set(i, need, true)
         self.last_taken = i
         if self:is_overtaken(i) then self.sender.warn("overtaken", 1) end
         has_taken = has_taken or not self.about.deleted[i]
      elseif answers.waits[at] then
         self.holds:add(self:order_of(i))
         self.why, self.put_off = answers.retried[at] or self.why, self.put_off + 1
      elseif is_for_anyone then
         rejected[#rejected + 1] = i
      end
   end
   return has_taken, rejected
end

--- The recipients that can get a list now. If the script has none of them any more, it is settled.
---@param list integer[]
---@return string[]|false|nil recipients false: no one; nil: the connector has no recipients
function Parcel:address(list)
   local free, held = self:split(self.needs[list[1]] or ALL)
   if not free or free[1] then return free end
   if held[1] then return false end
   for _, i in ipairs(list) do self:set(i, false) end
   self.sender.warn("orphans", #list)
   return false
end

--- Give `send` those rows of a list that nothing holds back. They must have the same recipients.
---@param list integer[]
---@return "taken"|"rejected"|"neither" outcome
---@return integer[] rejected
---@return boolean? has_taken some rows besides
function Parcel:try(list)
   list = self:unheld(list)
   local recipients = list[1] ~= nil and self:address(list)
   if recipients == false then return "neither", {} end
   local rows, batch, answers = self:pack(list, recipients or nil)
   local put_off, ok, result = self.put_off, pcall(self.sender.send, rows, batch)
   answers.is_open = false
   local has_taken, rejected = self:settle(list, answers, not ok)
   if not ok then error(result, 0) end
   if self.put_off > put_off then self.asked_ms = math.max(self.asked_ms, result or 0) end
   if not rejected[1] then return has_taken and "taken" or "neither", rejected end
   self.why = answers.rejected
   if #list == 1 then self.failed_alone[list[1]] = true end
   return "rejected", rejected, has_taken
end

--- Returns a parcel of its own for a row that the target has taken, to send it again.
---@param i integer
---@return tidemill.Parcel
function Parcel:copy_row(i)
   local about = merged(self.about, { numbers = { self.numbers[i] }, keys = { self.about.keys[i] },
      deleted = { self.about.deleted[i] }, orders = {}, recipients = {} })
   return M.new({ self.rows[i] }, about)
end

return M
