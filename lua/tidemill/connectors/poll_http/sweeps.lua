--- Finds records that appear on the earlier pages of a list without a usable cursor (by_page.lua).
---
--- While the position has room for all records, a pass now and then reads the whole list: a
--- *sweep*. Of a longer list, a *census* counts the records that the position has forgotten, one
--- page at a time. If there are more than were given, the source says so.
local answers = require "tidemill.connectors.poll_http.answers"
local cursor = require "tidemill.connectors.lua.cursor"
local repeats = require "tidemill.connectors.poll_http.repeats"
local reunion = require "tidemill.connectors.poll_http.reunion"

local M = {}

---@class tidemill.Census
---@field request tidemill.PageRequest? the next one
---@field count integer
---@field forgotten integer how many records the position had forgotten
---@field given integer how many it had given, at the last page
---@field last string? the record after which the count goes on
---@field has_begun boolean? the count has passed the remembered records

local POLLS_PER_PAGE, POLLS_PER_PAGE_BY_TIME = 2, 8 -- between two sweeps
local POLLS_PER_CENSUS_PAGE = 8
local PAGES_AT_START_MAX = 20 -- of a list by time
local ENTRIES_TO_CLEAN = 1000

---@param s tidemill.PolledApi
---@return string
local function advice(s)
   return (s.api.is_nameless and "set key, and " or "") .. "ask for an order by time in the url"
end

--- Whether the position remembers each record of the list. A sweep would take a changed record
--- without a name for a new one, so a list of such records is not swept if it is in order of time.
---@param s tidemill.PolledApi
---@return boolean
function M.keeps_all(s)
   local c, api = s.cursor, s.api
   return not (c.floor or c.ceiling or s:is_feed() or api.is_nameless and api.is_by_time)
end

---@param s tidemill.PolledApi
---@param is_start boolean
---@return boolean
function M.is_due(s, is_start)
   if s:is_by_value() or not M.keeps_all(s) or not s.cursor.entries[1] then return false end
   local api = s.api
   local pages = math.ceil(#s.cursor.entries / math.max(api.largest, 1))
   local is_by_time = api.is_by_time and not api.is_unordered
   if s.has_swept then return false end
   if not api.swept_ms or is_start and (pages <= PAGES_AT_START_MAX or not is_by_time) then
      return true
   end
   local polls = is_by_time and POLLS_PER_PAGE_BY_TIME or POLLS_PER_PAGE
   return math.abs(s.net.now() - api.swept_ms) >= pages * polls * s.o.every
end

--- A pass has read the whole list, so no sweep is due.
---@param s tidemill.PolledApi
function M.note_whole(s) s.api.swept_ms, s.has_swept = s.net.now(), true end

--- Forget the records that no pass has met since a rank was given.
---@param s tidemill.PolledApi
---@param rank string
local function clean(s, rank)
   repeats.drop(s, function(entry) return entry.is_met or entry.rank >= rank end)
end

--- A sweep has ended. If room gets short, forget the records that two sweeps have not met. An empty
--- list may be a mistake of the API, so then they stay until others need their room.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
function M.finish(s, pass)
   local api = s.api
   local last = #s.cursor.entries > ENTRIES_TO_CLEAN and api.swept_rank or nil
   api.swept_rank = pass.first_rank
   if not pass.previous then
      api.emptied_rank = api.emptied_rank or last and pass.first_rank
      return
   end
   api.emptied_rank = nil
   if last then clean(s, last) end
end

--- Call this at the end of each pass, before the cursor forgets its oldest entries.
---@param s tidemill.PolledApi
function M.make_room(s)
   local api = s.api
   if not api.emptied_rank or #s.cursor.entries <= cursor.ENTRIES_BETWEEN_PASSES then return end
   clean(s, api.emptied_rank)
   api.emptied_rank = nil
end

--- If a pass has found only empty pages where records were, the list has become shorter. Its new
--- records are then on earlier pages, so a sweep is due.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
function M.check_end(s, pass)
   if not pass.from or pass.has_begun or pass.is_at_tip then return end
   local entries = s.cursor:sorted()
   if entries[1] and entries[#entries].rank > pass.from then s.api.swept_ms = nil end
end

--- Say that the position has no room for a list that may grow in its middle. A census is no answer
--- for such a list, because each deletion hides a new record.
---@param s tidemill.PolledApi
local function check_room(s)
   local api = s.api
   local has_pages = api.has_links or s.o.parameter
   if api.is_unordered then
      s:doubt("unordered_pages", "records appear among older ones, and the list is now too long to "
         .. "remember, so such records are missed; " .. advice(s))
   elseif has_pages and api.is_by_time == false and not s.has_checked_room then
      s:doubt("unordered_pages", "the list shows no order by time, and is not remembered whole, "
         .. "so a record that appears among older ones is missed; " .. advice(s))
   end
   api.is_unordered, s.has_checked_room = nil, true
end

---@param s tidemill.PolledApi
---@return integer
local function count_forgotten(s) return s.api.given - #s.cursor.entries end

--- The first census of a position of release 0.4.0 has nothing to compare with.
---@param s tidemill.PolledApi
---@param census tidemill.Census
local function judge_census(s, census)
   local api, surplus = s.api, census.count - census.forgotten
   if api.is_counted and surplus > 0 then
      s:doubt("missed_records", ("records have appeared on earlier pages, and are not read: at "
         .. "least %d. To read them, use --reread poll_http; %s"):format(surplus, advice(s)),
         surplus)
   end
   api.given, api.is_counted = api.given + surplus, true
end

--- The forgotten records come before the first known one.
---@param s tidemill.PolledApi
---@param census tidemill.Census
---@param items tidemill.CursorItem[]
---@return boolean is_complete
local function count_rising(s, census, items)
   local may_echo = (s.api.echoes or 0) > 0
   for i, item in ipairs(items) do
      if may_echo and item.version == census.last then census.count = census.count - i end
      if item.entry or item.earlier then
         census.forgotten = count_forgotten(s)
         return true
      end
      census.count = census.count + 1
   end
   census.last = items[1] and items[#items].version
   return false
end

--- The forgotten records come after the oldest known one. New records may shift the pages.
---@param s tidemill.PolledApi
---@param census tidemill.Census
---@param items tidemill.CursorItem[]
local function count_falling(s, census, items)
   local first, shift = nil, s.api.given - census.given
   for i, item in ipairs(items) do
      if reunion.name_of(s, item) == census.last then first = i + 1 end
   end
   if not (first or census.has_begun) or not items[1] then return end
   local repeated = not first and shift > #items and shift or 0
   census.count = census.count + #items - (first or 1) + 1 - repeated
   census.has_begun, census.given = true, s.api.given
   census.last = reunion.name_of(s, items[#items])
end

---@param s tidemill.PolledApi
---@return tidemill.Census
local function new_census(s)
   local oldest = s.cursor:sorted()[1]
   return { request = {}, count = 0, forgotten = count_forgotten(s), given = s.api.given,
      last = oldest and reunion.name_of(s, oldest) }
end

--- Count one page.
---@param s tidemill.PolledApi
---@param census tidemill.Census
---@return tidemill.PageRequest? request nil if the census is over
local function count_page(s, census)
   local page = answers.try(s.o, s.net, census.request)
   if not page then return nil end
   local items = s:way().items(s, page, census.request)
   local request = s:request_after(page, census.request)
   s.cursor:match(items)
   local is_complete
   if s.api.order == "falling" then
      count_falling(s, census, items)
      is_complete = census.has_begun and not request
   else
      is_complete = count_rising(s, census, items)
   end
   if not is_complete then return request end
   judge_census(s, census)
   return nil
end

--- Call this after each poll. At most polls, it does nothing.
---@param s tidemill.PolledApi
---@param round integer from 1 at each start
function M.take_census(s, round)
   if s:is_by_value() or not s.cursor.floor or s:is_feed() then return end
   check_room(s)
   if round % POLLS_PER_CENSUS_PAGE ~= 1 then return end
   local census = s.api.census or new_census(s)
   census.request = count_page(s, census)
   s.api.census = census.request and census
end

return M
