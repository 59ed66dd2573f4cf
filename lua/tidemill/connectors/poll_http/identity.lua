--- How records are told apart in a list whose places are opaque (by_page.lua), and whether one that
--- has changed is a new version.
local cursor = require "tidemill.connectors.lua.cursor"
local json_text = require "tidemill.connectors.lua.json_text"
local scale = require "tidemill.connectors.poll_http.scale"

local M = {}

local STEPS_TO_TRUST = 3 -- fewer against the order may be late records
local VERSIONS_TO_TRUST = 3 -- fewer may be records that have moved

--- The name of the field that tells when a record was last changed. One with "chang" in its name
--- often tells that only of a part.
---@param text string
---@return string?
local function find_change_time(text)
   local found, best
   for name, json in pairs(json_text.members(text)) do
      local place = (name:lower():find("chang") and "2" or "1") .. name
      if scale.is_of_change(name) and scale.time(json_text.plain(json) or "")
         and place <= (best or place) then
         found, best = name, place
      end
   end
   return found
end

--- Whether different records have the same id. Then it names something else, such as a device.
---@param records string[]
---@param name string of the field
---@return boolean
local function has_shared_id(records, name)
   local texts = {}
   for _, text in ipairs(records) do
      local id = json_text.field(text, name)
      if id and (texts[id] or text) ~= text then return true end
      texts[id or ""] = text
   end
   return false
end

--- Whether a page is not in the order of its times of change. Then a changed record does not move.
---@param records string[]
---@param name string
---@return boolean
local function is_edited_in_place(records, name)
   local ranks = {}
   for _, text in ipairs(records) do
      ranks[#ranks + 1] = scale.rank(json_text.scalar(text, name) or "")
   end
   local rises, falls = scale.count_steps(ranks)
   return math.min(rises, falls) >= STEPS_TO_TRUST
end

---@param s tidemill.PolledApi
---@param records string[] of a page
---@param changed_at string? the field with their times of change
local function learn_habits(s, records, changed_at)
   local api = s.api
   if not api.has_shared_ids and has_shared_id(records, s.o.key or "id") then
      api.has_shared_ids = true
   end
   if changed_at and not api.has_edits_in_place and is_edited_in_place(records, changed_at) then
      api.has_edits_in_place = true
   end
end

--- How the records of a page are told apart. A record that has changed is a new version if the list
--- may be in the order of change, or if it keeps all versions, as a feed that never ends does.
--- Without a key it is also one on the page that is polled.
---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@param request tidemill.PageRequest
---@return table rules changed_at, has_versions, keeps_versions and is_polled
local function rules_of(s, page, request)
   if s.o.cursor then return {} end
   local api, changed_at = s.api, find_change_time(page.records[1] or "")
   local is_polled = not page.next
   learn_habits(s, page.records, changed_at)
   if api.order == "falling" then is_polled = not request.page end
   local keeps_versions = api.has_shared_ids or not api.has_end and api.has_links
   return {
      changed_at = not s.is_adopting and changed_at or nil, is_polled = is_polled,
      has_versions = keeps_versions or changed_at ~= nil and not api.has_edits_in_place,
      keeps_versions = keeps_versions,
   }
end

---@param s tidemill.PolledApi
---@param rules table
---@param text string
---@param value string of the cursor, or ""
---@return tidemill.CursorItem item without a rank and a place
local function item_of(s, rules, text, value)
   local key = s.o.key and json_text.field(text, s.o.key)
   local name = key or not s.api.has_shared_ids and json_text.field(text, "id")
   local item = { text = text, salt = value, has_key = key ~= nil }
   item.is_plain = rules.is_polled and not key
   if name then
      item.id = name .. " " .. value
      item.changed_at = rules.changed_at and json_text.scalar(text, rules.changed_at)
      item.keeps_earlier = rules.keeps_versions
      item.is_fixed = not (rules.has_versions or item.is_plain)
   elseif s.o.cursor then
      item.id = " " .. value
   else
      item.may_be_twin = s.api.order ~= "falling"
   end
   return item
end

---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@param request tidemill.PageRequest
---@return tidemill.CursorItem[]
function M.items(s, page, request)
   local items, rules = {}, rules_of(s, page, request)
   local values = s.o.cursor and s:values_of(page) or {}
   for i, text in ipairs(page.records) do
      items[i] = item_of(s, rules, text, values[i] or "")
      items[i].place = s.api.order == "falling" and "" or s:goes_by_id() and values[i]
         or page.next and page.next.page
   end
   return items
end

-- --- after the match ---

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

--- A backlog is begun again before the end of its list has shown that it is no feed. But in a feed,
--- a new version comes after the known records, and not in the place of the old one.
---@param items tidemill.CursorItem[]
---@return integer count of the first records of a page that are in their old places
local function count_in_place(items)
   local last_known, has_new = 0, false
   for i, item in ipairs(items) do
      if item.entry then last_known = i end
      has_new = has_new or not (item.entry or item.earlier)
   end
   return last_known > 0 and not has_new and #items or last_known
end

---@param api table
---@param items tidemill.CursorItem[]
---@param count integer of the first ones, which are in their old places
local function pass_over_edits(api, items, count)
   for i = 1, count do
      local item = items[i]
      if may_be_edit(item) and (api.has_edits_in_place or not item.changed_at) then
         item.entry = item.earlier
      end
   end
end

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

--- In a feed, a record may return to an earlier text: open, closed, open. That is a new version if
--- it follows the known records, and cannot be in its old place. A feed that lists all versions has
--- that place in front of the newest, which a full page may leave to the next.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[]
local function find_returns(s, pass, items)
   local is_at_end, renewed = #items < s.api.largest and not s.api.has_shared_ids, {}
   for i = count_known(pass, items) + 1, #items do
      local item, entry = items[i], entry_of(items[i])
      if entry and (cursor.is_superseded(entry) or renewed[item.digest])
         and (is_at_end or not is_ahead(pass, entry)) then
         item.entry = not renewed[item.digest] and s.cursor:find_newest(item) or nil
      end
      if not item.entry then is_at_end, renewed[item.digest] = true, true end
   end
end

--- Learn from the changed records of a page. Those that were only edited count as known.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[] matched
function M.review(s, pass, items)
   local api = s.api
   if s.o.cursor then return end
   if s:is_feed() and not pass.backlog_ms then find_returns(s, pass, items) end
   if api.has_shared_ids then return end
   if has_further_versions(items) then api.has_shared_ids = true end
   if api.order and not api.has_edits_in_place and has_edit_in_place(s, items) then
      api.has_edits_in_place = true
      pass_over_edits(api, items, #items)
   elseif pass.backlog_ms then
      pass_over_edits(api, items, count_in_place(items))
   end
end

return M
