--- Compares where records are listed with where they were, in a list whose places are opaque
--- (by_page.lua). A record that is out of its place may only look like a remembered one.
local answers = require "tidemill.connectors.poll_http.answers"
local cursor = require "tidemill.connectors.lua.cursor"
local digest = require "tidemill.connectors.lua.digest"

local M = {}

--- Whether the records of a page have ids that no others have, as far as is known.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
---@return boolean
function M.has_names(s, items)
   return items[1] ~= nil and items[1].id ~= nil and not s.api.has_shared_ids
end

--- Whether a pass has yet to come to an entry.
---@param pass tidemill.PagePass
---@param entry tidemill.CursorEntry
---@return boolean
function M.is_ahead(pass, entry) return not (pass.is_at_tip or cursor.is_behind(entry, pass)) end

--- The entry of another text with the item's id.
---@param item tidemill.CursorItem matched
---@return tidemill.CursorEntry?
function M.namesake_of(item)
   local entry = item.entry or item.earlier
   local differs = entry and entry.version ~= item.version and entry.version ~= digest.UNKNOWN
   return differs and entry or nil
end

--- Whether a page that is read again has the records that it had. More may follow them.
---@param note tidemill.PageNote?
---@param items tidemill.CursorItem[]? matched
---@return boolean
function M.is_as_noted(note, items)
   return note ~= nil and items ~= nil and cursor.digest_page(items, note.count) == note.digest
end

--- Whether records that a pass has met may be on its page again. New ones at the head can push
--- them on by several pages, so an unchanged previous page is not enough until it is past them.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@return boolean
function M.have_shifted(s, pass)
   local previous, opening = pass.previous, pass.opening
   if not (previous and M.is_as_noted(previous, (s:look(previous.request)))) then return true end
   if not opening or pass.is_among_known or s.api.order == "rising" then return false end
   return next(previous.request) ~= nil and not M.is_as_noted(opening, (s:look {}))
end

-- --- if the newest come first ---

---@param s tidemill.PolledApi
---@return tidemill.CursorEntry? entry the newest one that the pass has not met
local function find_next(s)
   local found
   for _, entry in ipairs(s.cursor.entries) do
      if not entry.is_met and (not found or cursor.is_lower(found, entry)) then found = entry end
   end
   return found
end

--- Set `has_risen` in each known record that a more recent one follows on the page.
---@param items tidemill.CursorItem[] matched
local function mark_inverted(items)
   local highest
   for i = #items, 1, -1 do
      local entry = items[i].entry or items[i].earlier
      if entry and not entry.is_met then
         if highest and cursor.is_lower(entry, highest) then
            items[i].has_risen = true
         else
            highest = entry
         end
      end
   end
end

--- Set `has_risen` in the records of a page. That holds for all that look known until the pass
--- joins the known records, which it does at the newest, or at an unchanged one with a name.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[] matched
function M.mark_risen(s, items)
   local met, has_names = s.met, M.has_names(s, items)
   local expected = not met.has_joined and find_next(s)
   for _, item in ipairs(items) do
      local entry = item.entry or item.earlier
      local is_unchanged = has_names and item.entry ~= nil and not M.namesake_of(item)
      met.has_joined = met.has_joined or not expected or entry == expected or is_unchanged
      item.has_risen = entry ~= nil and not met.has_joined
   end
   mark_inverted(items)
end

-- --- the search for an old text ---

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
function M.find_on_page(s, old, items)
   local is_past = false
   for _, item in ipairs(items) do
      local entry = not M.namesake_of(item) and item.entry
      if item.version == old.version then return true end
      if entry and is_listed_after(s, entry, old) then is_past = true end
   end
   if is_past then return false end
   return nil
end

--- Look for the text of an entry on the pages after one.
---@param s tidemill.PolledApi
---@param old tidemill.CursorEntry
---@param page tidemill.PageAnswer
---@return boolean? is_listed nil if the API sends no such page
function M.find_after(s, old, page)
   local is_listed
   for items in s:look_ahead(page, cursor.ENTRIES_MAX) do
      is_listed = M.find_on_page(s, old, items)
      if is_listed ~= nil then break end
      is_listed = false
   end
   return is_listed
end

--- Look for the text of an entry on the pages before the current one. The search begins near its
--- old place, or at the first page if the API no longer has that place.
---@param s tidemill.PolledApi
---@param old tidemill.CursorEntry
---@return boolean
function M.find_behind(s, old)
   local function is_below(entry) return entry.rank < old.rank end
   local mark = s.api.order ~= "falling" and s.cursor:find(s.api.largest, is_below)
   if mark then
      local is_listed = M.find_after(s, old, answers.leading_to { page = mark.place })
      if is_listed ~= nil then return is_listed end
   end
   return M.find_after(s, old, answers.leading_to {}) == true
end

return M
