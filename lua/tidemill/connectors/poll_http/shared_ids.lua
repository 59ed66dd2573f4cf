--- Finds out whether records on different pages share an id, as those of one device may. Such a
--- record looks like a changed one. It is another record if the list still has the old text.
---
--- A search for that text takes requests, so searches that find nothing are rationed.
local places = require "tidemill.connectors.poll_http.places"

local M = {}

local FIRST_SEARCHES = 5
local SEARCHES_AT_ONCE = 5
local POLLS_PER_SEARCH = 30 -- after those
local STEADY_MS = 2000

--- Take a search from the ration. `api.searched_ms` is the time up to which that is used.
---@param s tidemill.PolledApi
---@return boolean is_granted
local function take_search(s)
   local now, cost = s.net.now(), POLLS_PER_SEARCH * s.o.every
   local used = math.max(math.min(s.api.searched_ms or 0, now), now - SEARCHES_AT_ONCE * cost)
   s.api.searched_ms = used + cost <= now and used + cost or used
   return used + cost <= now
end

--- A changed record that is in its old place is hardly another one. That is checked only in the
--- first passes, since devices may report in turn.
---@param s tidemill.PolledApi
---@return boolean is_granted
local function take_first_search(s)
   if s.met.has_searched or (s.api.searches or 0) >= FIRST_SEARCHES then return false end
   s.api.searches, s.met.has_searched = (s.api.searches or 0) + 1, true
   return true
end

--- Whether a changed record that has moved is given, as a new version.
---@param s tidemill.PolledApi
---@param item tidemill.CursorItem
---@return boolean
local function is_given(s, item)
   return not item.entry and (item.is_plain or item.changed_at ~= nil or s:is_feed())
end

--- Whether to search for the old text of a record that is out of its place. If the record is given
--- anyway, one search for each page is enough.
---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@param item tidemill.CursorItem
---@return boolean
local function may_search(s, page, item)
   if is_given(s, item) and s.met.searched_page == page then return false end
   s.met.searched_page = page
   if take_search(s) then return true end
   if is_given(s, item) or not s.api.has_steady_texts then return false end
   s:doubt("edited_records", "records with a known id often appear in other places, and are not "
      .. "read again. If they are new, set key to the field that identifies a record")
   return false
end

--- If the oldest come first, another record with the id of an entry can only follow it.
---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@param item tidemill.CursorItem that has a namesake
---@return boolean?
local function is_still_listed(s, page, items, item)
   local old = assert(places.namesake_of(item))
   local is_ahead = places.is_ahead(s.pass, old)
   if is_ahead then
      local may_follow = s.api.order == "falling" and page.next
      if not may_follow or places.find_on_page(s, old, items) ~= nil then return false end
      if not item.has_risen then
         return take_first_search(s) and places.find_after(s, old, page)
      end
   end
   if not may_search(s, page, item) then return false end
   if is_ahead then return places.find_after(s, old, page) end
   return places.find_behind(s, old)
end

--- Note whether texts stay the same. If they have an age, a changed text tells nothing.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
local function look_for_steady(s, items)
   if s.api.has_steady_texts then return end
   local seen_ms = s.net.now() - STEADY_MS
   for _, item in ipairs(items) do
      local entry = item.entry
      if entry and entry.version == item.version and entry.ms <= seen_ms then
         s.api.has_steady_texts = true
      end
   end
end

--- Look at the changed records of a page, before they are taken.
---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[] matched
---@return boolean is_found then the page must be read again, since its records have other names
function M.find(s, page, items)
   if s.o.cursor or not places.has_names(s, items) then return false end
   if s.api.order == "falling" then places.mark_risen(s, items) end
   look_for_steady(s, items)
   for _, item in ipairs(items) do
      local old = places.namesake_of(item)
      if old and s.cleared[old] ~= item.version then
         s.api.has_shared_ids = is_still_listed(s, page, items, item) or nil
         if s.api.has_shared_ids then return true end
         s.cleared[old] = item.version
      end
   end
   return false
end

return M
