--- Decides which rows an output's `send` gets, and when: each row is taken, refused, or left for a
--- later round. Pure: the engine and the kit both drive it, through Session:send.
---
--- The caller passes rows in their order, and keeps those that are left. After `pause_ms`, or after
--- a failure, it begins again at the oldest of them (engine/pipeline/output/round.h). Within a
--- round, a row that waits holds back the later rows of its key (holds.lua).
---
--- If the target rejects every row that is tried, it may be at fault itself. Then all later rows of
--- the round wait, and some of them are sent as probes. One that is taken proves that the target
--- works, so the next round may blame the rows that were rejected before it (suspects.lua).
local halving = require "tidemill.connectors.lua.halving"
local holds = require "tidemill.connectors.lua.holds"
local merged = require("tidemill.values.collections").merged
local suspects = require "tidemill.connectors.lua.suspects"

local M = {}

local PAUSE_MS_MIN, PAUSE_MS_MAX, PAUSE_GROWTH = 50, 30000, 1.25
local ASKED_MS_MAX = 3600000
local PROBE_PAUSE_MS = 1000 -- at most, when a new batch could show whether the target works
local LATER_PROBES = 4 -- rows of one later parcel
local LATER_PARCELS = 8 -- in a round, besides those that were never probed
local GUESSES_MAX = 8 -- rows at the end that are refused without a proof, as to_http does
-- Rounds without progress: about 0.2 s, 0.4 s, a minute, and 5 s.
local TELL_ROUNDS, LAST_OVERDUE_ROUNDS, OVERDUE_ROUNDS, GIVE_UP_ROUNDS = 3, 5, 25, 15
local ALL_REJECTED = "the target refuses each row that was tried, so it may be at fault itself, "
   .. "and no row is set aside: "

---@alias tidemill.RowPlace { [1]: integer, [2]: integer } an epoch, and a row's number in it

---@class tidemill.Doubt
---@field why string
---@field keys tidemill.Holds of the rows that wait
---@field in_the_way tidemill.Holds the keys of those of them that are in the way of a probe
---@field parcels integer after the one that got stuck
---@field has_proof boolean?

---@class tidemill.Delivery
---@field is_once boolean
---@field holds tidemill.Holds
---@field doubt tidemill.Doubt? the target has rejected all rows, in this round
---@field at tidemill.RowPlace the last row so far
---@field newest tidemill.RowPlace
---@field old tidemill.RowPlace the newest row before this round
---@field probed tidemill.RowPlace
---@field proven tidemill.RowPlace the last probe that was taken; the rows before it are promising
---@field suspects tidemill.Suspects
---@field spare tidemill.Parcel? a row that the target has, and can get again without harm
---@field ahead tidemill.RowsAhead the probes that were taken, and are not sent again
---@field round integer
---@field futile integer rounds since a row that had waited was settled
---@field waiting integer rows that this round has left
---@field waited integer the same for the last round
---@field stride integer of the parcels to probe
---@field asked_ms number the longest pause that the target has asked for in this round
---@field may_guess boolean the target has taken a row, and no row was blamed without proof since
---@field guesses_left integer rows that this round may still blame without proof
---@field why string? rows wait
local Delivery = {}
Delivery.__index = Delivery

local NOWHERE = { -1, 0 }

---@param a tidemill.RowPlace
---@param b tidemill.RowPlace
---@return boolean
local function is_after(a, b) return a[1] > b[1] or a[1] == b[1] and a[2] > b[2] end

---@param parcel tidemill.Parcel
---@param i integer
---@return tidemill.RowPlace
local function place_of(parcel, i) return { parcel.about.epoch or 0, parcel.numbers[i] or 0 } end

---@param is_once boolean
---@return tidemill.Delivery
function M.new(is_once)
   return setmetatable({
      is_once = is_once, holds = holds.new(), at = NOWHERE, newest = NOWHERE, old = NOWHERE,
      probed = NOWHERE, proven = NOWHERE, round = 0, futile = 0, waiting = 0, waited = 0,
      stride = 1, asked_ms = 0, may_guess = false, ahead = {}, suspects = suspects.new(),
      guesses_left = 0,
   }, Delivery)
end

--- After a failure. What this round knows is incomplete.
function Delivery:forget()
   self.holds, self.doubt, self.proven, self.waiting, self.futile = holds.new(), nil, NOWHERE, 0, 0
   self.spare, self.guesses_left = nil, 0
end

function Delivery:begin_round()
   self.stride = math.floor((self.doubt and self.doubt.parcels or 0) / LATER_PARCELS) + 1
   self.holds, self.doubt, self.old = holds.new(self.holds), nil, self.newest
   self.round, self.futile = self.round + 1, self.futile + 1
   self.waited, self.waiting, self.asked_ms, self.guesses_left = self.waiting, 0, 0, 0
end

--- Whether rows have waited so long that no better evidence can be expected.
---@param parcel tidemill.Parcel
---@return boolean
function Delivery:is_overdue(parcel)
   local is_ending = self.is_once and parcel.about.is_last
   return self.futile >= (is_ending and LAST_OVERDUE_ROUNDS or OVERDUE_ROUNDS)
end

---@param parcel tidemill.Parcel
---@param i integer
---@return integer? first the first row in the way of this one; 0 if it is in an earlier parcel
function Delivery:find_earlier(parcel, i)
   local key = parcel:order_of(i)
   if not key then return nil end
   if self.doubt and self.doubt.in_the_way:has(key) then return 0 end
   for earlier = 1, i - 1 do
      if parcel:is_in_the_way(earlier) and parcel:order_of(earlier) == key then return earlier end
   end
   return nil
end

---@param key string?
---@param place tidemill.RowPlace of a probe that was taken
function Delivery:note_ahead(key, place)
   if key and is_after(place, self.ahead[key] or NOWHERE) then self.ahead[key] = place end
end

--- Call `f` for each row that went ahead, with whether an earlier row of its key still waits.
---@param parcel tidemill.Parcel
---@param f fun(i: integer, key: string?, is_ahead: boolean)
function Delivery:each_ahead(parcel, f)
   if not next(parcel.went_ahead) then return end
   local waiting, doubt = holds.new(), self.doubt
   for i, need in ipairs(parcel.needs) do
      local key = parcel:order_of(i)
      if parcel.went_ahead[i] then
         f(i, key, waiting:has(key) or self.holds:has(key) or doubt ~= nil and doubt.keys:has(key))
      end
      if need then waiting:add(key) end
   end
end

--- Learn of the probes of an earlier run. The rows that such a probe has passed come before it, so
--- the target may have taken them already.
---@param parcel tidemill.Parcel
function Delivery:recall_probes(parcel)
   self:each_ahead(parcel, function(i, key, is_ahead)
      local place = place_of(parcel, i)
      if not key or not is_after(place, self.ahead[key] or NOWHERE) then return end
      self:note_ahead(key, place)
      if self.suspects.takes > 0 or not is_ahead then parcel.sender.warn("unchecked", 1) end
   end)
end

---@param parcel tidemill.Parcel
function Delivery:release_probes(parcel)
   self:each_ahead(parcel, function(i, _, is_ahead) parcel.went_ahead[i] = is_ahead or nil end)
end

---@param parcel tidemill.Parcel
---@param list integer[] rows that were tried, and not rejected
---@param outcome string
function Delivery:clear_suspects(parcel, list, outcome)
   for _, i in ipairs(list) do
      if parcel.needs[i] then
         self.suspects:remove(place_of(parcel, i)) -- the row waits, so its witness gets stale
      elseif outcome == "taken" and self.suspects:find(place_of(parcel, i)) then
         self.suspects:acquit()
         self.proven = NOWHERE
      end
   end
end

--- Like Parcel:try, and note what the answer shows about the target.
---@param parcel tidemill.Parcel
---@param list integer[]
---@return "taken"|"rejected"|"neither" outcome
---@return integer[] rejected
function Delivery:try(parcel, list)
   parcel.last_taken = nil
   local outcome, rejected, has_taken_some = parcel:try(list)
   local last, known = parcel.last_taken, self.suspects
   -- With recipients, one of them may already have a newer row of that key.
   if last and parcel.sender.replaces and not parcel.sender.recipients then
      self.spare = not parcel.about.deleted[last] and parcel:copy_row(last) or nil
   end
   if outcome == "taken" or has_taken_some then
      self.may_guess, parcel.has_worked = true, true
      known:note_take()
   end
   if outcome ~= "rejected" and known.count > 0 then self:clear_suspects(parcel, list, outcome) end
   return outcome, rejected
end

--- Send one row ahead of its turn. If it passes a row of its key and replaces that, it is sent in
--- its turn too. If it replaces nothing, that earlier row is the probe.
---@param parcel tidemill.Parcel
---@param i integer
---@return boolean is_taken
function Delivery:probe(parcel, i)
   local earlier, replaces = self:find_earlier(parcel, i), parcel.sender.replaces
   if earlier and not replaces and not self:is_overdue(parcel) then i = earlier end
   local need, sent = parcel.needs[i], parcel.sent
   if not need or parcel.about.deleted[i] then return false end
   local outcome, place, key = self:try(parcel, { i }), place_of(parcel, i), parcel:order_of(i)
   if outcome == "rejected" then self.suspects:add_if_room(place) end
   if outcome ~= "taken" then return false end
   self.proven = place
   if not replaces then
      self:note_ahead(key, place)
      parcel.went_ahead[i] = key and true
   elseif earlier then
      parcel.needs[i], parcel.sent = need, sent
   end
   return true
end

--- Whether rows wait, and no row can come that would show whether the target works.
---@param parcel tidemill.Parcel
---@return boolean
function Delivery:is_at_end(parcel) return parcel.about.is_last and self:is_overdue(parcel) end

--- A few rows that wait at the end are more likely at fault than a target that has worked, and
--- copies of them are kept. But the next rows must wait. For several rows, a spare row decides.
---@param parcel tidemill.Parcel
---@return boolean
function Delivery:guesses(parcel)
   local is_few = self.waited <= (self.spare and 1 or GUESSES_MAX)
   if self.may_guess and is_few and self:is_at_end(parcel) then
      self.may_guess, self.guesses_left = false, self.waited
   end
   if self.guesses_left == 0 then return false end
   self.guesses_left = self.guesses_left - 1
   return true
end

--- For several rows that wait at the end, a row that the target has already can be the probe.
---@param sender tidemill.Sender
function Delivery:send_spare(sender)
   local spare = self.spare and self.spare:copy_row(1)
   if not spare then return end
   spare.sender = merged(sender, { refuse = function() end })
   spare.holds, spare.ahead = holds.new(), {}
   if self:try(spare, { 1 }) == "taken" then self.proven = self.newest end
end

---@param parcel tidemill.Parcel
---@return tidemill.HalvingTarget
function Delivery:target_of(parcel)
   local known = self.suspects
   return {
      try = function(list) return self:try(parcel, list) end,
      left_after = function(i) return parcel:left_after(i) end,
      probe = function(i) return self:probe(parcel, i) end,
      is_promising = function(i)
         local place = place_of(parcel, i)
         return (parcel.has_worked or is_after(self.proven, place)) and not known:find(place)
            and not known:is_full()
      end,
      is_at_fault = function(i)
         known:add(place_of(parcel, i))
         return known:has_witness(place_of(parcel, i)) or self:guesses(parcel)
      end,
      blame = function(i)
         parcel:refuse(i, parcel.why or "")
         known:remove(place_of(parcel, i))
      end,
   }
end

---@param parcel tidemill.Parcel
function Delivery:send_in_order(parcel)
   local target = self:target_of(parcel)
   for _, group in ipairs(parcel:groups()) do
      if not halving.send(target, group, self.round) then
         self.doubt = { why = ALL_REJECTED .. parcel.why, keys = holds.new(),
            in_the_way = holds.new(), parcels = 0 }
         self.holds:add(nil)
         if self.waited > 1 and self:is_at_end(parcel) then self:send_spare(parcel.sender) end
         return
      end
   end
end

--- New rows are probed only in the next round. By then the target may have recovered, and the
--- oldest rows must be the first to find that out.
---@param parcel tidemill.Parcel
---@param doubt tidemill.Doubt
function Delivery:send_probes(parcel, doubt)
   local first, last = place_of(parcel, 1), place_of(parcel, #parcel.rows)
   doubt.parcels = doubt.parcels + 1
   local is_due = is_after(first, self.probed) or is_after(self.proven, first)
      or (doubt.parcels + self.round) % self.stride == 0
   if doubt.has_proof or is_after(first, self.old) or not is_due then return end
   if is_after(last, self.probed) then self.probed = last end
   doubt.has_proof = halving.probe(self:target_of(parcel), parcel:left_after(0), LATER_PROBES,
      self.round)
end

---@param parcel tidemill.Parcel
function Delivery:note_left(parcel)
   for i, need in ipairs(parcel.needs) do
      if need then self.waiting = self.waiting + 1 end
      if need and self.doubt then
         local key = parcel:order_of(i)
         self.doubt.keys:add(key)
         if parcel:is_in_the_way(i) then self.doubt.in_the_way:add(key) end
      end
   end
   self.why = self.doubt and self.doubt.why or parcel.put_off > 0 and parcel.why or self.why
   if self.holds.is_full and parcel.put_off > 0 then
      self.why = ("rows of more than %d keys wait, so all later rows wait too: %s")
         :format(holds.NAMES_MAX, self.why)
   end
end

---@class tidemill.Verdict
---@field pause_ms number before the next round
---@field ends_round boolean no later row that has waited can go in this round
---@field news string? why rows wait, if the user should be told

--- Forget the probes that no waiting row is before.
---@param oldest tidemill.RowPlace
function Delivery:forget_probes(oldest)
   for key, place in pairs(self.ahead) do
      if is_after(oldest, place) then self.ahead[key] = nil end
   end
end

---@param parcel tidemill.Parcel
function Delivery:enter(parcel)
   local last = place_of(parcel, #parcel.rows)
   if not is_after(place_of(parcel, 1), self.at) then
      if self.is_once and parcel.about.is_last and self.futile >= GIVE_UP_ROUNDS then
         parcel.sender.fail(self.why or "rows still wait")
      end
      self:begin_round()
      self:forget_probes(place_of(parcel, 1))
      self.suspects:forget_before(place_of(parcel, 1)[1])
   end
   self.at, self.newest = last, is_after(last, self.newest) and last or self.newest
   parcel.holds, parcel.ahead = self.holds, self.ahead
end

---@param parcel tidemill.Parcel
---@param may_prove boolean it has new rows that the next round can probe
---@return number ms
function Delivery:pause(parcel, may_prove)
   self.asked_ms = math.min(math.max(self.asked_ms, parcel.asked_ms), ASKED_MS_MAX)
   return math.max(self.asked_ms, math.min(PAUSE_MS_MIN * PAUSE_GROWTH ^ self.futile,
      may_prove and PROBE_PAUSE_MS or PAUSE_MS_MAX))
end

--- Send the rows of a parcel that can go now. Errors of `send` pass through.
---@param parcel tidemill.Parcel
---@param sender tidemill.Sender
---@return tidemill.Verdict
function Delivery:send(parcel, sender)
   parcel.sender = sender
   self:enter(parcel)
   local doubt, is_old = self.doubt, not is_after(place_of(parcel, 1), self.old)
   self:recall_probes(parcel)
   if doubt then self:send_probes(parcel, doubt) else self:send_in_order(parcel) end
   self:release_probes(parcel)
   if is_old and parcel.has_moved then self.futile = 0 end
   self:note_left(parcel)
   local is_stuck = self.doubt ~= doubt and self.futile >= TELL_ROUNDS
   return {
      pause_ms = self:pause(parcel, doubt ~= nil and not is_old),
      ends_round = is_old and not self.doubt and self.holds:covers_last_round(),
      news = (parcel.put_off > 0 or is_stuck) and self.why or nil,
   }
end

return M
