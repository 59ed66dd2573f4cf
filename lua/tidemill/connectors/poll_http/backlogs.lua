--- A *backlog* is more new records than the position can remember. Its pass forgets records that
--- are not settled, so no later pass can check them. Instead it begins again, at a start once
--- late records have appeared, and then checks each page as it goes (seams.lua).
local by_value = require "tidemill.connectors.poll_http.by_value"
local cursor = require "tidemill.connectors.lua.cursor"
local positions = require "tidemill.connectors.poll_http.positions"
local scale = require "tidemill.connectors.poll_http.scale"

local M = {}

local BACKLOG = "more records are new than the position can remember, so it waits for overlap"

---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[] of the page that the pass would take
---@return boolean
local function can_begin_again(s, items)
   if s.api.order == "rising" then return true end
   return (s.cursor.entries[1] or items[1].place) ~= nil and not s.cursor.ceiling
end

--- A job that has caught up may be short of room at each poll. It checks a pass's records in the
--- next ones, unless that pass alone has too many.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[] matched
---@return boolean
local function begins_backlog(s, items)
   local is_small = (s.pass.news or 0) + #items <= cursor.ENTRIES_BETWEEN_PASSES
   if not items[1] or s.pass.is_seeking or s.has_caught_up and is_small then return false end
   return s.cursor:would_overflow(items)
end

--- Whether a record may yet appear among those of a backlog. `overlap` after the pass began, all
--- that were on their way then have appeared. A job that has caught up does not wait for that.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
---@return boolean
local function must_wait(s, items)
   if s.has_caught_up or s.cursor.overlap == 0 then return false end
   return not (s:is_by_value() and by_value.is_old(s, items, s.pass.began_ms))
end

--- Begin a pass again before it forgets anything, for late records and those that a link skipped.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[] matched
---@return boolean is_postponed
function M.postpone(s, items)
   local pass, c = assert(s.pass), s.cursor
   if pass.backlog_ms or not (begins_backlog(s, items) and can_begin_again(s, items)) then
      return false
   end
   local waits = must_wait(s, items)
   if not (waits or pass.is_linked) then return false end
   if s.api.order == "rising" then c:finish() else c:abandon() end -- older ones may be unread
   s:begin(true, pass.is_sweep)
   s.pass.backlog_ms, s.pass.is_first = pass.began_ms, pass.is_first
   if waits then s.pass.began_ms = math.max(s.pass.began_ms, pass.began_ms + c.overlap) end
   return true
end

--- Wait for the beginning of a pass that was postponed.
---@param s tidemill.PolledApi
---@param give function
function M.await(s, give)
   local pass, net = assert(s.pass), s.net
   local ms = math.min(pass.began_ms - net.now(), s.cursor.overlap)
   if ms <= 0 or pass.pages > 0 then return end
   positions.store(s, give, true)
   net.notice(BACKLOG)
   net.pause(ms)
   net.notice(nil)
   pass.began_ms = net.now()
end

--- Whether the position is still forgetting a backlog that was there when the job started. No
--- record appears late among those, since the job has waited for `overlap`.
---@param api table
---@return boolean
local function forgets_backlog(api)
   local given = api.given_in_backlog
   return given ~= nil and api.given - given < cursor.ENTRIES_BETWEEN_PASSES
end

--- A pass has had to forget records that were not settled.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
function M.warn_of_forgetting(s, pass)
   local c, api = s.cursor, s.api
   if pass.backlog_ms and not s.has_caught_up then api.given_in_backlog = api.given end
   if c.overlap == 0 then return end
   local forgotten_ms = s.o.cursor and c.floor and scale.time(c.floor.place or "")
   local is_recent = forgotten_ms and not c:is_ripe(forgotten_ms, pass.began_ms)
   if is_recent or s.has_caught_up and not forgets_backlog(api) then
      s.net.warn("short_overlaps", "more records have come within overlap than the position can "
         .. "remember, so one that appears late among the first of them is missed")
   end
end

return M
