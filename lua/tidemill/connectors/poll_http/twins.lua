--- Tells *twins* apart, which are records with the same text, in a list with the oldest first. One
--- that follows all known records is new. A *feed*, which always names a next page and grows only
--- at its end, is read in this way from the start; another list once it has shown twins.
local cursor = require "tidemill.connectors.lua.cursor"
local json_text = require "tidemill.connectors.lua.json_text"

local M = {}

local ECHOES_TO_TRUST = 2 -- one may be a shift
local NONE = {}

--- Whether a pass has yet to come to an entry.
---@param pass tidemill.PagePass
---@param entry tidemill.CursorEntry
---@return boolean
local function is_ahead(pass, entry)
   return not (pass.is_at_tip or entry.is_met) and entry.rank > (pass.from or "")
end

-- --- records without a name of their own ---

--- Whether a page begins with the last of some entries, in their order.
---@param items tidemill.CursorItem[]
---@param entries tidemill.CursorEntry[]
---@param count integer
---@return boolean
local function begins_with_last(items, entries, count)
   for i = 1, count do
      if items[i].version ~= entries[#entries - count + i].version then return false end
   end
   return true
end

--- Whether the previous page has changed since the pass read it.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@return boolean
local function has_shifted(s, pass)
   local items = pass.previous and s:look(pass.previous.request)
   return items ~= nil and cursor.digest_page(items) ~= pass.previous.digest
end

--- Some APIs begin each page with the last record of the previous one, and have no empty page.
--- Without an id, such a record is more likely a twin.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param first tidemill.CursorItem of a page
---@return boolean
local function is_echo(s, pass, first)
   local api = s.api
   if api.has_empty_end or not pass.request.page then return false end
   if not pass.previous then return (api.echoes or 0) >= ECHOES_TO_TRUST end
   local is_same = first.version == pass.previous.last
      and json_text.field(first.text, s.o.key or "id") ~= nil
   api.echoes = is_same and math.min((api.echoes or 0) + 1, ECHOES_TO_TRUST) or nil
   return is_same
end

--- How many records a shift has moved on from the previous page.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[]
---@param behind tidemill.CursorEntry[] sorted
---@return integer
local function count_shifted(s, pass, items, behind)
   local count = s.api.has_empty_end and s:is_feed() and 0 or math.min(#items, #behind)
   while count > 0 and not begins_with_last(items, behind, count) do count = count - 1 end
   return count > 0 and has_shifted(s, pass) and count or 0
end

--- The entries that a pass has left behind, and the others by their versions, the next one last.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@return tidemill.CursorEntry[] behind
---@return table<string, tidemill.CursorEntry[]> ahead
local function split_entries(s, pass)
   local behind, ahead = {}, {}
   for _, entry in ipairs(s.cursor:sorted()) do
      if is_ahead(pass, entry) then
         ahead[entry.version] = ahead[entry.version] or {}
         table.insert(ahead[entry.version], 1, entry)
      else
         behind[#behind + 1] = entry
      end
   end
   return behind, ahead
end

--- Give each record of a page the next entry with its text, if the pass has yet to come to one.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[] matched
local function align(s, pass, items)
   local behind, ahead = split_entries(s, pass)
   local shifted = items[1].is_echo and 0 or count_shifted(s, pass, items, behind)
   for i, item in ipairs(items) do
      if item.is_echo then
         item.entry = behind[#behind]
      elseif i <= shifted then
         item.entry = behind[#behind - shifted + i]
      elseif not item.entry or item.entry.version == item.version then
         item.entry = table.remove(ahead[item.version] or NONE)
      end
   end
end

-- --- records of which only the last version is listed ---

--- How many records of a page were there at the last pass: those up to the last that is surely in
--- its old place. That is a newest version which the pass expects, or which no new record precedes.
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

--- The entry of an item that has an id.
---@param item tidemill.CursorItem
---@return tidemill.CursorEntry?
local function entry_of(item) return item.id and item.entry or nil end

--- Whether no known record follows a page. Else the old versions at its end are in their places.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@return boolean
local function ends_known(s, pass, page)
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

--- Note whether a new record has the text of another one. If the newest come first, its place does
--- not tell it from that.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[] matched
local function look_for_twins(s, items)
   local api, texts = s.api, {}
   for _, item in ipairs(api.has_twins and NONE or items) do
      local is_twin = texts[item.version] or not item.entry and s.cursor:has_text(item)
      api.has_twins, texts[item.version] = api.has_twins or is_twin or nil, true
   end
   if api.has_twins and api.order == "falling" and api.has_links and not s.has_said_twins then
      s.has_said_twins = true
      s:doubt("equal_records", "records have the same text, and the newest come first, so a new "
         .. "one may be taken for an old one; ask for ascending order in the url")
   end
end

--- Records that the pass has met are twins too, unless a shift has brought them to this page.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param first tidemill.CursorItem of the page
---@return boolean
local function needs_alignment(s, pass, first)
   if s.api.has_twins or s:is_feed() or first.is_echo then return true end
   local is_met = first.entry and first.entry.is_met and first.entry.version == first.version
   s.api.has_twins = is_met and pass.previous and not has_shifted(s, pass) or nil
   return s.api.has_twins == true
end

--- Correct the match of a page by the places of its records.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[] matched
function M.review(s, pass, page, items)
   local api, first = s.api, items[1]
   s.met.has_echo = false
   if s.o.cursor or pass.is_seeking or not first then return end
   local has_names = first.id and not api.has_shared_ids
   if not has_names then look_for_twins(s, items) end
   if api.order == "falling" then return end
   s.met.has_echo = is_echo(s, pass, first)
   if has_names then
      if s:is_feed() then find_returns(s, pass, page, items) end
      return
   end
   first.is_echo = s.met.has_echo
   if needs_alignment(s, pass, first) then align(s, pass, items) end
end

return M
