--- Tells apart *twins*, which are records with the same text. If the oldest come first, one that
--- follows all known records is new, unless a shift of the pages has brought it there.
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

--- Note whether the list has twins. If the newest come first, their places do not tell them apart.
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

--- Whether a page begins with a record that the pass has left behind, because the pages have
--- shifted. Else it is a twin. The first page of a pass leaves only a guess; if that takes a twin
--- for a known record, the next pass from the floor finds it.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param first tidemill.CursorItem of the page
---@return boolean
local function is_shifted(s, pass, first)
   if first.is_echo or not first.entry or is_ahead(pass, first.entry) then return false end
   if not pass.previous then
      return not s.api.has_twins and (s.api.is_by_time or not s:is_feed())
   end
   local previous = s:look(pass.previous.request)
   return not (previous and s:is_as_before(previous))
end

--- Correct the match of a page by the places of its records.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[] matched
function M.review(s, pass, page, items)
   local api, first = s.api, items[1]
   s.met.has_echo = false
   if s.o.cursor or pass.is_seeking or pass.is_rereading or not first then return end
   local has_names = first.id and not api.has_shared_ids
   if not has_names then look_for_twins(s, items) end
   if api.order == "falling" then return end
   s.met.has_echo = is_echo(s, pass, first)
   if has_names then
      if s:is_feed() then find_returns(s, pass, page, items) end
      return
   end
   first.is_echo = s.met.has_echo
   if not is_shifted(s, pass, first) then align(s, pass, items) end
end

return M
