--- Finds out whether records on different pages share an id, as those of one device may. Such a
--- record looks like a changed one. It is another record if the list still has the old text.
local answers = require "tidemill.connectors.poll_http.answers"
local cursor = require "tidemill.connectors.lua.cursor"
local digest = require "tidemill.connectors.lua.digest"

local M = {}

local SEARCHES_MAX = 5 -- that find no old text; then the ids are taken to be unique

--- The entry of another text with the item's id.
---@param item tidemill.CursorItem matched
---@return tidemill.CursorEntry?
local function namesake_of(item)
   local entry = item.entry or item.earlier
   local differs = entry and entry.version ~= item.version and entry.version ~= digest.UNKNOWN
   return differs and entry or nil
end

--- Whether the list has an entry after another one. Their ranks must be from the same pass.
---@param s tidemill.PolledApi
---@param entry tidemill.CursorEntry
---@param other tidemill.CursorEntry
---@return boolean
local function is_listed_after(s, entry, other)
   if (entry.is_met or false) ~= (other.is_met or false) then return false end
   if s.api.order == "falling" then return cursor.is_lower(entry, other) end
   return entry.rank > other.rank
end

--- Look for the text of an entry on a page.
---@param s tidemill.PolledApi
---@param old tidemill.CursorEntry
---@param items tidemill.CursorItem[] matched
---@return boolean? is_listed nil if its place may be on a later page
local function find_on_page(s, old, items)
   local is_past = false
   for _, item in ipairs(items) do
      local entry = item.entry
      if item.version == old.version then return true end
      is_past = is_past or entry ~= nil and not namesake_of(item) and is_listed_after(s, entry, old)
   end
   if is_past then return false end
   return nil
end

--- A page that leads to an entry which the pass has left behind.
---@param s tidemill.PolledApi
---@param old tidemill.CursorEntry
---@return tidemill.PageAnswer
local function page_before(s, old)
   local function is_below(entry) return entry.rank < old.rank end
   local mark = s.api.order ~= "falling" and s.cursor:find(s.api.largest, is_below)
   return answers.leading_to { page = mark and mark.place or nil }
end

--- Look for the text of an entry on the pages after one.
---@param s tidemill.PolledApi
---@param old tidemill.CursorEntry
---@param page tidemill.PageAnswer
---@return boolean
local function find_after(s, old, page)
   local count, is_listed = 0, nil
   for items in s:look_ahead(page) do
      count, is_listed = count + #items, find_on_page(s, old, items)
      if is_listed ~= nil or count > cursor.ENTRIES_MAX then break end
   end
   if not is_listed then s.api.searches = (s.api.searches or 0) + 1 end
   return is_listed == true
end

--- If the oldest come first, another record with the id of an entry can only follow it.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@param old tidemill.CursorEntry
---@return boolean? is_listed nil if no other page was read
local function is_still_listed(s, pass, page, items, old)
   if old.is_met or pass.is_at_tip or old.rank <= (pass.from or "") then
      return find_after(s, old, page_before(s, old))
   end
   if s.api.order ~= "falling" or not page.next or find_on_page(s, old, items) ~= nil then
      return nil
   end
   return find_after(s, old, page)
end

--- Look at the changed records of a page, before they are taken.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[] matched
---@return boolean is_found then the page must be read again, since its records have other names
function M.find(s, pass, page, items)
   local api = s.api
   if s.o.cursor or api.has_shared_ids or (api.searches or 0) >= SEARCHES_MAX then return false end
   for _, item in ipairs(items) do
      local old = namesake_of(item)
      local is_listed = old and is_still_listed(s, pass, page, items, old)
      if is_listed ~= nil then
         api.has_shared_ids = api.has_shared_ids or is_listed
         return api.has_shared_ids
      end
   end
   return false
end

return M
