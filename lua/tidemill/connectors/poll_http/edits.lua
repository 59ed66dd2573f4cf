--- Whether a changed record is a new version, in a list that has no cursor. It is one in a feed,
--- and in a list that is in the order of change. Else it was only *edited*, and counts as known.
---
--- `api.edits` says what a changed record does in this list: "move" to the newest end, or "stay".
--- Until the list has shown either, a record that is in its old place counts as edited.
local cursor = require "tidemill.connectors.lua.cursor"
local identity = require "tidemill.connectors.poll_http.identity"
local places = require "tidemill.connectors.poll_http.places"
local scale = require "tidemill.connectors.poll_http.scale"

local M = {}

-- --- what changed records do ---

--- Whether a changed record may be in its old place. One that a pass meets twice is there only if
--- the newest come first, and new records have pushed it on.
---@param s tidemill.PolledApi
---@param item tidemill.CursorItem
---@return boolean
local function may_be_edit(s, item)
   if not item.earlier or item.is_plain then return false end
   return s.api.order == "falling" or not item.earlier.is_met
end

--- Whether a changed record has stayed on the older side of one that was changed before it. If all
--- times of the page go one way, it is more likely that we have mistaken the older side.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
---@return boolean
local function has_edit_in_place(s, items)
   local first, last, step = #items, 1, -1
   if s.api.order == "falling" then first, last, step = 1, #items, 1 end
   local ranks, earliest, is_found = {}, "~", false
   for i = first, last, step do
      local item = items[i]
      local rank = scale.rank(item.changed_at or "")
      if rank and may_be_edit(s, item) and rank > earliest then is_found = true end
      if rank and item.entry and rank < earliest then earliest = rank end
      ranks[#ranks + 1] = rank
   end
   return is_found and math.min(scale.count_steps(ranks)) > 0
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

--- Whether an item has a change that nothing has been decided on.
---@param s tidemill.PolledApi
---@param item tidemill.CursorItem
---@return boolean
local function is_undecided(s, item)
   return not item.entry and item.earlier ~= nil and item.changed_at ~= nil
      and s.doubted_edits[item.earlier] ~= item.version
end

--- If the newest come first: whether a changed record now precedes one that it followed. The next
--- unchanged record tells. A pass looks for that on later pages, but only once.
---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]?
---@return boolean
local function has_move_to_head(s, page, items)
   local next_items, lowest = s:look_ahead(page, cursor.ENTRIES_BETWEEN_PASSES), math.huge
   local is_open, may_look, seen = false, not s.met.has_looked_for_move, {}
   while items do
      for _, item in ipairs(items) do
         local place = old_place_of(s, item)
         if place and not seen[place] then -- a later page may have shifted
            if place > lowest then return true end
            seen[place], is_open = true, is_undecided(s, item)
            if is_open then lowest = place end
         end
      end
      if not (is_open and may_look) then break end
      items, s.met.has_looked_for_move = next_items(), true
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

--- A first backlog is begun again before the end of its list is known. A feed would list a new
--- version after all known records, so one that is among them is an edit.
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[]
---@return integer count of the first records of a page, which are among the known ones
local function count_among_known(pass, items)
   local last_known, has_new = 0, false
   for i, item in ipairs(items) do
      if item.entry then last_known = i end
      has_new = has_new or not (item.entry or item.earlier)
   end
   if has_new or last_known == 0 and (pass.news or 0) > 0 then return last_known end
   return #items
end

--- In a list that ends, each changed record may be an edit; in a feed, none is.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[]
---@return integer count of the first records of a page, which may be in their old places
local function count_editable(s, pass, items)
   if s.api.order == "falling" or not identity.keeps_versions(s.api) then return #items end
   return pass.backlog_ms and count_among_known(pass, items) or 0
end

--- Say that an edit is not read.
---@param s tidemill.PolledApi
---@param item tidemill.CursorItem
local function doubt_edit(s, item)
   local advice = item.changed_at and ("write cursor = %q, and start with --reread poll_http")
      :format(item.change_field) or "write repeats = true, which gives each answer whole"
   s.api.has_said_edits = true
   s:doubt("edited_records", "a record has changed in its place, and is not read again. If you "
      .. "need each version, " .. advice)
end

--- Whether a record counts as known, but has another text. With a key, only one with a time of
--- change is of interest.
---@param item tidemill.CursorItem
---@return boolean
local function is_edited(item)
   if not (item.id and item.entry) or item.is_echo then return false end
   return (item.changed_at ~= nil or not item.has_key) and places.namesake_of(item) ~= nil
end

--- A record that was edited. If most records have another text, that may only be an age; then its
--- time of change must be later than its first reading.
---@param items tidemill.CursorItem[]
---@return tidemill.CursorItem?
local function find_edit(items)
   local changed, surplus = nil, 0
   for _, item in ipairs(items) do
      if is_edited(item) then
         if (scale.time(item.changed_at or "") or 0) > item.entry.ms then return item end
         changed, surplus = item, surplus + 1
      elseif item.entry then
         surplus = surplus - 1
      end
   end
   return surplus < 0 and changed or nil
end

--- Of the edits that are surely no versions, only the very first is reported: many jobs want each
--- record once.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[] of which those that are only edited have an entry
local function doubt_first_edit(s, items)
   if s.api.has_said_edits or s.api.edits == "move" then return end
   local edited = find_edit(items)
   if edited then doubt_edit(s, edited) end
end

---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
---@param count integer of the first ones, which may be in their old places
local function pass_over_edits(s, items, count)
   for i = 1, count do
      local item = items[i]
      local is_version = s.api.edits == "move" and item.changed_at
      if may_be_edit(s, item) and not (item.entry or is_version) then
         if not s.api.edits and is_undecided(s, item) then
            s.doubted_edits[item.earlier] = item.version
            doubt_edit(s, item)
         end
         item.entry = item.earlier
      end
   end
   doubt_first_edit(s, items)
end

-- --- a page ---

--- Learn from the changed records of a page. Those that were only edited count as known.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[] matched
function M.review(s, pass, page, items)
   local api = s.api
   if s.o.cursor or api.has_shared_ids then return end
   if api.order and api.edits ~= "stay" and has_edit_in_place(s, items) then
      api.edits = "stay"
      return pass_over_edits(s, items, #items)
   end
   if not api.edits and has_move(s, pass, page, items) then api.edits = "move" end
   pass_over_edits(s, items, count_editable(s, pass, items))
end

return M
