--- Tells apart *twins*, which are records with the same text. A pass counts them: one more than the
--- position remembers is new, unless a shift of the pages has brought it there again. In a feed
--- whose records have names, a twin is a return to an earlier version.
local cursor = require "tidemill.connectors.lua.cursor"
local echoes = require "tidemill.connectors.poll_http.echoes"
local places = require "tidemill.connectors.poll_http.places"
local states = require "tidemill.connectors.poll_http.states"
local sweeps = require "tidemill.connectors.poll_http.sweeps"

local M = {}

local NONE = {}
local is_ahead = places.is_ahead

-- --- records without a name of their own ---

--- Give each record of a page the next entry with its text, if the pass has yet to come to one.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[] matched
local function align(s, pass, items)
   local entries, ahead, last = s.cursor:sorted(), {}, nil
   for i = #entries, 1, -1 do
      local entry = entries[i]
      if is_ahead(pass, entry) then
         ahead[entry.version] = ahead[entry.version] or {}
         table.insert(ahead[entry.version], entry)
      else
         last = last or entry
      end
   end
   for _, item in ipairs(items) do
      if item.is_echo then
         item.entry = last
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

--- Whether no known record follows a page. Else the old versions at its end are in their places.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@return boolean
local function ends_known(s, pass, page)
   for items in s:look_ahead(page, cursor.ENTRIES_MAX) do
      for _, item in ipairs(items) do
         local entry = item.entry
         if not entry then return true end
         if not cursor.is_superseded(entry) and is_ahead(pass, entry) then return false end
      end
   end
   return true
end

--- Whether an item has an earlier text of its record.
---@param item tidemill.CursorItem that is known
---@param renewed table<string, true> the ids that have a new version on its page
---@return boolean?
local function is_earlier_text(item, renewed)
   return item.id ~= nil and (cursor.is_superseded(item.entry) or renewed[item.digest])
end

--- A record of a feed may return to an earlier text: open, closed, open. Make that a new version if
--- it comes after all known records, or if the pass has already read the earlier one.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
local function find_returns(s, pass, page, items)
   local follows_known, renewed = nil, {}
   for i = count_known(pass, items) + 1, #items do
      local item, entry = items[i], items[i].entry
      if entry and is_earlier_text(item, renewed) then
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

--- Note whether the list has twins.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[] matched
local function look_for_twins(s, items)
   local api, texts = s.api, {}
   for _, item in ipairs(api.has_twins and NONE or items) do
      local is_twin = texts[item.version] or not item.entry and s.cursor:has_text(item)
      if is_twin and not item.is_echo then api.has_twins = true end
      texts[item.version] = true
   end
end

--- Whether a record has the text of the first entry that the pass has yet to come to.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param item tidemill.CursorItem
---@return boolean
local function is_expected(s, pass, item)
   for _, entry in ipairs(s.cursor:sorted()) do
      if is_ahead(pass, entry) then return entry.version == item.version end
   end
   return false
end

--- If the oldest come first: whether a page begins with an earlier record because the pages have
--- shifted. Else that is a twin. On the first page of a pass this is a guess, and the next pass
--- from the floor finds a twin that it has missed.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param first tidemill.CursorItem of the page
---@return boolean
local function is_shifted(s, pass, first)
   if first.is_echo or not first.entry or is_ahead(pass, first.entry) then return false end
   if not pass.previous then
      if s:is_feed() then return s.api.is_by_time and not s.api.has_twins end
      return not is_expected(s, pass, first)
   end
   return places.have_shifted(s, pass)
end

--- Whether a page has a text that the pass has met, other than in an echo.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[] matched
---@return boolean
local function has_met_text(s, items)
   for _, item in ipairs(items) do
      if not item.is_echo and s.cursor:find_text(item, true, NONE) then return true end
   end
   return false
end

--- If the newest come first: give each record of a page the newest entry with its text that the
--- pass has not met. If the pages have shifted, it is rather one that the pass has met.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[] matched
local function align_from_head(s, pass, items)
   local c, taken, known = s.cursor, {}, 0
   local may_repeat = has_met_text(s, items) and places.have_shifted(s, pass)
   for _, item in ipairs(items) do
      if c:has_text(item) and not item.is_echo then
         item.entry = may_repeat and c:find_text(item, true, taken)
            or c:find_text(item, false, taken)
         item.is_twin, taken[item.entry or item] = not item.entry, true
         known = known + (item.entry and 1 or 0)
      end
   end
   pass.is_among_known = not may_repeat and known > #items / 2
end

--- If the newest come first, a new twin takes the entry of an older record, which the pass may not
--- come to. A sweep counts both. A longer list can only be searched, to say that it has twins.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[] aligned
local function check_risen(s, pass, page, items)
   places.mark_risen(s, items)
   for _, item in ipairs(pass.is_sweep and NONE or items) do
      if item.has_risen and sweeps.keeps_all(s) then
         s.api.swept_ms = nil
      elseif item.has_risen and item.entry and not (s.api.has_twins or s.met.has_sought_twin) then
         s.api.has_twins = places.find_after(s, item.entry, page) or nil
         s.met.has_sought_twin = true
      end
   end
end

---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[] matched
local function review_from_head(s, pass, page, items)
   align_from_head(s, pass, items)
   look_for_twins(s, items)
   check_risen(s, pass, page, items)
   states.check_risen(s, items)
   if not (s.api.has_twins and s.api.has_links) then return end
   s:doubt_once("equal_records", "records have the same text, and the newest come first, so a new "
      .. "one may be taken for an old one; ask for ascending order in the url")
end

--- Whether the first known records that a pass from the head meets are so few, or so alike, that
--- they may be new twins. Then the next page must tell.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[] matched
---@return boolean
function M.may_precede_known(s, pass, items)
   local last, count, texts = items[#items], 0, {}
   if s.o.cursor or pass.has_met_known or not last or not s.cursor:has_text(last) then
      return false
   end
   if places.has_names(s, items) then return false end
   for _, item in ipairs(items) do
      if item.entry and not texts[item.version] then
         count, texts[item.version] = count + 1, true
      end
   end
   return count <= math.max(#items / 2, 1)
end

--- Correct the match of a page by the places of its records.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[] matched
function M.review(s, pass, page, items)
   if s.o.cursor or not items[1] then return end
   if pass.is_seeking or pass.is_rereading then return echoes.skip(s, items) end
   states.note(s, items[1])
   if places.has_names(s, items) then
      if not s:is_feed() then return end
      echoes.mark(s, page, items)
      for _, item in ipairs(items) do item.is_echo = item.is_echo and item.entry ~= nil end
      return find_returns(s, pass, page, items)
   end
   echoes.mark(s, page, items)
   if s.api.order == "falling" then return review_from_head(s, pass, page, items) end
   look_for_twins(s, items)
   if not is_shifted(s, pass, items[1]) then align(s, pass, items) end
end

--- A pass has ended. A list of one page may be a window on a log, whose twins hide each other.
---@param s tidemill.PolledApi
function M.finish(s)
   if not (s.api.has_twins and s.met.has_lost_states) or s.api.has_links then return end
   s:doubt("equal_records", "records have the same text, and some leave the list, so a new one may "
      .. "be taken for one of those; to get each answer whole, write repeats = true")
end

return M
