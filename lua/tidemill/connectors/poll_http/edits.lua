--- Whether a changed record is a new version, in a list that has no cursor. It is one in a feed,
--- and in a list that is in the order of change. Else it was only *edited*, and counts as known.
---
--- `api.edits` says what a changed record does in this list: "move" to the newest end, or "stay".
--- Until the list has shown either, a record that is in its old place counts as edited.
local cursor = require "tidemill.connectors.lua.cursor"
local identity = require "tidemill.connectors.poll_http.identity"
local scale = require "tidemill.connectors.poll_http.scale"

local M = {}

local VERSIONS_TO_TRUST = 3 -- fewer may be records that have moved

-- --- what changed records do ---

--- Whether most records of a page are further versions of those that this pass has met. A page that
--- has only shifted would also have unchanged ones.
---@param items tidemill.CursorItem[]
---@return boolean
local function has_further_versions(items)
   local count = 0
   for _, item in ipairs(items) do
      if item.entry and item.entry.is_met then return false end
      count = count + (item.earlier and item.earlier.is_met and 1 or 0)
   end
   return count >= math.max(VERSIONS_TO_TRUST, #items / 2)
end

---@param item tidemill.CursorItem
---@return boolean
local function may_be_edit(item)
   return item.earlier ~= nil and not (item.earlier.is_met or item.is_plain)
end

--- Whether a changed record has stayed on the older side of one that was changed before it.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
---@return boolean
local function has_edit_in_place(s, items)
   local first, last, step, earliest = #items, 1, -1, "~"
   if s.api.order == "falling" then first, last, step = 1, #items, 1 end
   for i = first, last, step do
      local item = items[i]
      local rank = scale.rank(item.changed_at or "")
      if rank and may_be_edit(item) and rank > earliest then return true end
      if rank and item.entry and rank < earliest then earliest = rank end
   end
   return false
end

--- The remembered records that the pass had not met when it first asked, numbered from the oldest.
---@param s tidemill.PolledApi
---@return table<tidemill.CursorEntry, integer>
local function old_places_of(s)
   if s.met.old_places then return s.met.old_places end
   s.met.old_places = {}
   for i, entry in ipairs(s.cursor:sorted()) do
      s.met.old_places[entry] = not entry.is_met and i or nil
   end
   return s.met.old_places
end

---@param s tidemill.PolledApi
---@param item tidemill.CursorItem
---@return integer? place nil if the record is new, or the pass has met it
local function old_place_of(s, item)
   local entry = item.entry or item.earlier
   return entry and not entry.is_met and old_places_of(s)[entry] or nil
end

--- If the oldest come first: whether a changed record now follows one that it preceded.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[]
---@return boolean
local function has_move_to_end(s, pass, items)
   local met = s.met
   for _, item in ipairs(items) do
      local place = old_place_of(s, item)
      if place and item.earlier and item.changed_at then
         if place < (met.last_place or 0) or item.earlier.rank <= (pass.from or "") then
            return true
         end
      end
      met.last_place = math.max(met.last_place or 0, place or 0)
   end
   return false
end

--- If the newest come first: whether a changed record now precedes one that it followed. The next
--- unchanged record tells, and may be on a later page.
---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]?
---@return boolean
local function has_move_to_head(s, page, items)
   local next_items, lowest, count = s:look_ahead(page), math.huge, 0
   while items and count < cursor.ENTRIES_BETWEEN_PASSES do
      local is_open = count > 0
      for _, item in ipairs(items) do
         local place = old_place_of(s, item)
         if place and place > lowest then return true end
         if place then is_open = item.earlier ~= nil and item.changed_at ~= nil end
         if place and is_open then lowest = place end
      end
      count, items = count + #items, is_open and next_items() or nil
   end
   return false
end

---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@return boolean
local function has_move(s, pass, page, items)
   if s.api.order == "falling" then return has_move_to_head(s, page, items) end
   return has_move_to_end(s, pass, items)
end

-- --- edits ---

--- In a feed, a changed record is always a version. But a backlog is begun again before the end of
--- its list has shown that it is no feed; there, one that precedes a known record is in its place.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[]
---@return integer count of the first records of a page, which may be in their old places
local function count_editable(s, pass, items)
   if not identity.keeps_versions(s.api) then return #items end
   local last_known, has_new = 0, false
   for i, item in ipairs(pass.backlog_ms and items or {}) do
      if item.entry then last_known = i end
      has_new = has_new or not (item.entry or item.earlier)
   end
   return last_known > 0 and not has_new and #items or last_known
end

--- Say, once for each edit, that it may have been a version.
---@param s tidemill.PolledApi
---@param item tidemill.CursorItem
local function doubt_edit(s, item)
   local name = identity.find_change_time(item.text)
   if not name or s.doubted_edits[item.earlier] == item.version then return end
   s.doubted_edits[item.earlier] = item.version
   s.net.warn("edited_records", ("a record has changed in its place, and is not read again; to get "
      .. "each version, write cursor = %q"):format(name))
end

---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
---@param count integer of the first ones, which may be in their old places
local function pass_over_edits(s, items, count)
   for i = 1, count do
      local item = items[i]
      local is_version = s.api.edits == "move" and item.changed_at
      if may_be_edit(item) and not (item.entry or is_version) then
         if item.changed_at and not s.api.edits then doubt_edit(s, item) end
         item.entry = item.earlier
      end
   end
end

-- --- returns ---

--- Whether a pass has yet to come to an entry.
---@param pass tidemill.PagePass
---@param entry tidemill.CursorEntry
---@return boolean
local function is_ahead(pass, entry)
   return not (pass.is_at_tip or entry.is_met) and entry.rank > (pass.from or "")
end

--- Where the known records of a page end: at the last that is in its newest version, and that the
--- pass has yet to come to, or that no new record precedes.
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[]
---@return integer count
local function count_known(pass, items)
   local count, has_new = 0, false
   for i, item in ipairs(items) do
      local entry = item.entry
      has_new = has_new or not entry
      if entry and not cursor.is_superseded(entry) and (is_ahead(pass, entry) or not has_new) then
         count = i
      end
   end
   return count
end

--- The entry of an item that has an id, and is in its place on a page.
---@param item tidemill.CursorItem
---@return tidemill.CursorEntry?
local function entry_of(item) return item.id and not item.is_hidden and item.entry or nil end

--- Whether no known record follows a page. A feed that lists all versions has the newest there.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@return boolean
local function ends_known(s, pass, page)
   if s.api.has_shared_ids then return false end
   for items in s:look_ahead(page) do
      for _, item in ipairs(items) do
         local entry = item.entry
         if not entry then return true end
         if not cursor.is_superseded(entry) and is_ahead(pass, entry) then return false end
      end
   end
   return true
end

--- In a feed, a record may return to an earlier text: open, closed, open. An earlier text is a new
--- version if it follows all known records, or if the pass has left its old place behind.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
local function find_returns(s, pass, page, items)
   local follows_known, renewed = nil, {}
   for i = count_known(pass, items) + 1, #items do
      local item, entry = items[i], entry_of(items[i])
      if entry and (cursor.is_superseded(entry) or renewed[item.digest]) then
         if follows_known == nil and is_ahead(pass, entry) then
            follows_known = ends_known(s, pass, page)
         end
         if follows_known or not is_ahead(pass, entry) then
            item.entry = not renewed[item.digest] and s.cursor:find_newest(item) or nil
         end
      end
      if not item.entry then follows_known, renewed[item.digest] = true, true end
   end
end

-- --- a page ---

--- Learn from the changed records of a page. Those that were only edited count as known.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[] matched
function M.review(s, pass, page, items)
   local api = s.api
   if s.o.cursor then return end
   if s:is_feed() and not pass.backlog_ms then find_returns(s, pass, page, items) end
   if has_further_versions(items) then api.has_shared_ids = true end
   if api.has_shared_ids then return end
   if api.order and api.edits ~= "stay" and has_edit_in_place(s, items) then
      api.edits = "stay"
      return pass_over_edits(s, items, #items)
   end
   if not api.edits and has_move(s, pass, page, items) then api.edits = "move" end
   pass_over_edits(s, items, count_editable(s, pass, items))
end

return M
