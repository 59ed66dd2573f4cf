--- Follows *states*: records that are new if they leave the list and return, such as alerts.
--- A state has neither a key nor a time. With an id, it is one only in a list of one page.
local cursor = require "tidemill.connectors.lua.cursor"
local identity = require "tidemill.connectors.poll_http.identity"
local repeats = require "tidemill.connectors.poll_http.repeats"
local sweeps = require "tidemill.connectors.poll_http.sweeps"

local M = {}

local PAGES_TO_FOLLOW_MAX = 5

--- Note whether the list has states.
---@param s tidemill.PolledApi
---@param item tidemill.CursorItem the first of a page
function M.note(s, item)
   local is_event = item.has_key or item.id and s.api.has_links or identity.has_time(item.text)
   s.api.has_states = not is_event or nil
end

---@param s tidemill.PolledApi
---@return boolean
local function has_unmet(s)
   for _, entry in ipairs(s.cursor.entries) do
      if not entry.is_met then return true end
   end
   return false
end

--- Whether sweeps can follow each change at once.
---@param s tidemill.PolledApi
---@return boolean
local function can_follow(s)
   local is_short = #s.cursor.entries <= PAGES_TO_FOLLOW_MAX * s.api.largest
   return is_short and sweeps.keeps_all(s)
end

--- A state has left a list of several pages, and the position may not forget it in time.
---@param s tidemill.PolledApi
local function doubt(s)
   if not s.api.has_links then return end
   s:doubt_once("equal_records", "records without a key or a time leave a list of several pages, "
      .. "so one that returns soon may be missed; set key, or write repeats = true")
end

---@param s tidemill.PolledApi
---@return table<string, boolean?> met whether the pass has met a text
local function find_met(s)
   local met = {}
   for _, entry in ipairs(s.cursor.entries) do
      met[entry.version] = met[entry.version] or entry.is_met
   end
   return met
end

--- Whether the records would be states, but for a time. That may be constant, as that of a rule.
---@param s tidemill.PolledApi
---@return boolean?
local function may_hide_states(s)
   local api = s.api
   if s.o.key or s.o.cursor or api.has_states then return false end
   return api.is_list and (api.is_nameless or not api.has_links)
end

--- A pass has read the whole list. Note the records that have left it, and may be states after all.
---@param s tidemill.PolledApi
function M.note_absent(s)
   if not (may_hide_states(s) and has_unmet(s)) then return end
   local met = find_met(s)
   for _, entry in ipairs(s.cursor:sorted()) do
      s.absences[entry] = not met[entry.version] and (s.absences[entry] or 0) + 1 or nil
      if s.absences[entry] == 1 then repeats.note_left(s, entry) end
   end
end

--- Say so if such a record has returned. One pass may have missed it because the pages shifted.
---@param s tidemill.PolledApi
---@param item tidemill.CursorItem that is known
function M.check_known(s, item)
   if not (may_hide_states(s) and repeats.take_back(s, item)) then return end
   local may_have_slipped = s.api.has_links and s.absences[item.entry] == 1
   s.absences[item.entry] = nil
   if may_have_slipped then return end
   s.net.warn("equal_records", "a record has left the list, and has returned with the same time, "
      .. "so it is not read again. If that is a new event, write repeats = true; if an answer was "
      .. "stale, set key or cursor")
end

--- A pass has read the whole list. Forget the states that have left it. One sweep may miss a record
--- when pages shift, so it takes two. Those may meet twins in turn.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
function M.forget(s, pass)
   local api, was_missing = s.api, s.api.is_missing_states
   api.is_missing_states = api.has_states and sweeps.keeps_all(s) and has_unmet(s) or nil
   if not api.is_missing_states then return end
   s.met.has_lost_states = true
   local is_second, met = was_missing and pass.is_sweep, find_met(s)
   repeats.drop(s, function(entry)
      if entry.is_met or not api.has_links then return entry.is_met end
      return not is_second or entry.rank >= (api.swept_rank or "") and not met[entry.version]
   end)
   if api.order == "falling" or not can_follow(s) then doubt(s) end
   if can_follow(s) and has_unmet(s) then api.swept_ms, s.has_swept = nil, false end
end

--- A state that has left the polled page may have been replaced by a new one. Sweeps find out.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param have_left boolean whether records have left the pages of the pass
function M.check_replaced(s, pass, have_left)
   if not (s.api.has_states and have_left and (pass.news or 0) > 0) or s:is_feed() then return end
   if not can_follow(s) then return doubt(s) end
   s.api.swept_ms = nil
end

--- If the newest come first, a state may have left its place, and returned at the head.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[] after places.mark_risen
function M.check_risen(s, items)
   if not s.api.has_states or s.api.has_twins then return end
   for _, item in ipairs(items) do
      local entry = item.has_risen and item.entry
      if entry and entry.rank ~= cursor.NO_RANK then return doubt(s) end
   end
end

return M
