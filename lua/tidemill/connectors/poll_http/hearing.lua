--- Looks for the records of the witnesses (connectors/lua/witnesses.lua), and decides whether the
--- server has the data of the position. A hearing takes no records, and goes on after a failure.
local answers = require "tidemill.connectors.poll_http.answers"
local digest = require "tidemill.connectors.lua.digest"
local cursor = require "tidemill.connectors.lua.cursor"
local reunion = require "tidemill.connectors.poll_http.reunion"
local scale = require "tidemill.connectors.poll_http.scale"
local witnesses = require "tidemill.connectors.lua.witnesses"

local M = {}

---@class tidemill.WitnessSearch
---@field found table<integer, tidemill.CursorItem> by the index of their witness
---@field guesses table<integer, tidemill.CursorItem> as for reunion.find
---@field request tidemill.PageRequest? the next one
---@field pages integer of this walk
---@field empty integer pages in a row
---@field has_later boolean? a cursor has had a higher value than the position
---@field has_seen_end boolean? the cursor has led to the place of the newest witnesses
---@field is_from_head boolean? else it walks through the last pages that were read
---@field head tidemill.CursorItem[]? the first page that has records
---@field is_paged boolean? the list has more than that page
---@field top string the highest rank of the position
---@field strangers integer unknown records that the position would pass over
---@field lowest string? the lowest rank among those
---@field has_older boolean? a record is not known to be younger than the witnesses
---@field is_cut boolean? it has given up before the end of the list

---@class tidemill.Hearing
---@field is_urgent boolean? a pass has asked for it
---@field reads_all boolean? a shorter search has not been enough
---@field first tidemill.WitnessSearch?
---@field second tidemill.WitnessSearch?
---@field testimony tidemill.Testimony? once it is over
---@field is_same boolean|"suspect"|nil

local LAST_PAGES_MAX, PAGES_MAX = 10, 100
local ALL_PAGES_MAX = 10000 -- of a list that is short, or that a pass has just read whole
local COUNT = witnesses.COUNT
local ADOPTED = "adopted" -- in api.fickle, for a field; others that change have `true`

local OTHER_DATA = "the last records that it has read have all changed, or are gone. That is "
   .. "harmless if they have expired, or the answer was stale. If the server has other data now, "
   .. "records are skipped; only then, read it all again with --reread poll_http"

-- --- the search ---

--- Only a cursor that can be compared gives a rank before a record is taken.
---@param search tidemill.WitnessSearch
---@param item tidemill.CursorItem
---@return boolean
local function is_passed(search, item)
   return item.rank ~= nil and item.rank <= search.top
end

---@param s tidemill.PolledApi
---@param item tidemill.CursorItem
---@return boolean
local function is_younger(s, item)
   local birth = reunion.birth_of(item.text)
   for _, witness in ipairs(s.witnesses) do
      if not (birth and witness.birth and birth > witness.birth) then return false end
   end
   return true
end

--- The cursor value that gets the newest witnesses.
---@param s tidemill.PolledApi
---@return string?
local function value_for_newest(s)
   local list, is_upper = s.witnesses, s.api.bound == "upper"
   local value = list[is_upper and #list or math.max(#list - COUNT + 1, 1)].value
   if not (s.o.parameter and value and (is_upper or s.api.order == "rising")) then return nil end
   return scale.step(value, is_upper and 1 or -1)
end

--- The request that begins shortly before the newest witnesses.
---@param s tidemill.PolledApi
---@return tidemill.PageRequest?
local function request_for_newest(s)
   if s:is_by_value() then
      local value = value_for_newest(s)
      return value and { value = value }
   end
   local mark = s.api.order ~= "falling" and s.cursor:find(COUNT + s.api.largest)
   return mark and s:way().request_for(s, mark.place) or nil
end

--- Whether the search has all witnesses that are near the place where new records appear.
---@param s tidemill.PolledApi
---@param search tidemill.WitnessSearch
---@return boolean
local function has_newest(s, search)
   local first = s.api.order == "falling" and 1 or math.max(#s.witnesses - COUNT + 1, 1)
   for i = first, #s.witnesses do
      if not search.found[i] then return false end
   end
   return true
end

---@param search tidemill.WitnessSearch
---@param item tidemill.CursorItem
local function note_stranger(search, item)
   search.strangers = search.strangers + 1
   if item.rank <= (search.lowest or item.rank) then search.lowest = item.rank end
end

---@param s tidemill.PolledApi
---@param search tidemill.WitnessSearch
---@param items tidemill.CursorItem[] of a page
local function note_items(s, search, items)
   s.cursor:match(items)
   reunion.find(s, items, search.found, search.guesses)
   for _, item in ipairs(items) do
      if not item.entry and is_passed(search, item) then note_stranger(search, item) end
      if item.rank and not is_passed(search, item) then search.has_later = true end
      search.has_older = search.has_older or not is_younger(s, item)
   end
   search.empty = items[1] and 0 or search.empty + 1
   if search.is_from_head and not search.head and items[1] then
      search.head, search.is_paged = items, search.request ~= nil
   end
end

--- Whether a cursor cannot get what may follow a page.
---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@return boolean
local function hides_rest(s, page, items)
   if not (s:is_by_value() and items[1] and s:may_be_cut(page)) then return false end
   return s.api.bound == "lower" or items[2] ~= nil and items[1].rank == items[#items].rank
end

--- A feed names a next page for ever, so a few empty pages end it.
---@param s tidemill.PolledApi
---@param search tidemill.WitnessSearch
local function read_page(s, search)
   local request = assert(search.request)
   local page, refusal = answers.try(s.o, s.net, request)
   if not page then
      if not next(request) then error(refusal, 0) end
      search.request, search.is_cut = nil, search.is_cut or search.is_from_head
      return
   end
   local items = s:way().items(s, page, request) or {}
   search.pages, search.request = search.pages + 1, s:request_after(page, request)
   note_items(s, search, items)
   if not search.request and hides_rest(s, page, items) then search.is_cut = true end
   local has_tip = (s.api.is_feed or s.api.tip) and not page.has_more
   if search.empty >= (has_tip and COUNT or answers.EMPTY_PAGES_MAX) then search.request = nil end
end

--- Walk through the last pages that were read. A cursor may have many pages of one value.
---@param s tidemill.PolledApi
---@param search tidemill.WitnessSearch
local function walk_last_pages(s, search)
   local function is_among_known() return s:is_by_value() and not search.has_later end
   while search.request and not has_newest(s, search) do
      if search.pages >= (is_among_known() and PAGES_MAX or LAST_PAGES_MAX) then
         search.is_cut = is_among_known()
         break
      end
      read_page(s, search)
   end
   search.has_seen_end = s:is_by_value() and search.pages > 0
   search.is_from_head, search.request, search.pages, search.empty = true, {}, 0, 0
end

--- Walk from the first page, for the old witnesses, and for others if pages have shifted.
---@param s tidemill.PolledApi
---@param search tidemill.WitnessSearch
---@param pages_max integer
local function walk_from_head(s, search, pages_max)
   local is_falling = s.api.order == "falling"
   while search.request do
      local has_all = has_newest(s, search) or search.has_seen_end
      if has_all and search.head and (is_falling or #search.head * search.pages >= COUNT) then
         return
      end
      if search.pages >= pages_max or is_falling and s.cursor.floor and search.found[1] then
         search.is_cut = is_falling or s.api.order == "mixed"
         return
      end
      read_page(s, search)
   end
end

---@param s tidemill.PolledApi
---@param search tidemill.WitnessSearch
---@param pages_max integer
---@return table<integer, string|false> texts as for witnesses.hear
local function run_search(s, search, pages_max)
   if not search.is_from_head then walk_last_pages(s, search) end
   walk_from_head(s, search, pages_max)
   local texts = {}
   for i in ipairs(s.witnesses) do
      search.found[i] = search.found[i] or search.guesses[i]
      if search.found[i] then texts[i] = search.found[i].text end
      if not texts[i] and search.is_cut then texts[i] = false end
   end
   return texts
end

---@param s tidemill.PolledApi
---@return tidemill.WitnessSearch
local function new_search(s)
   local top = s.cursor:sorted()[#s.cursor.entries] or s.cursor.floor
   return { found = {}, guesses = {}, pages = 0, empty = 0, strangers = 0,
      top = top and top.rank or "", request = request_for_newest(s) }
end

-- --- the verdict ---

--- Whether a witness's record has a later cursor value, or a later time of change.
---@param witness tidemill.Witness
---@param item tidemill.CursorItem
---@return boolean
local function is_updated(witness, item)
   local old = scale.rank(witness.value or "")
   local new = scale.rank(item.changed_at or item.salt or "")
   return old ~= nil and new ~= nil and new > old
end

--- Whether an unknown record comes before the first that was read, so it was not just forgotten.
---@param s tidemill.PolledApi
---@param search tidemill.WitnessSearch
---@return boolean
local function has_unread(s, search)
   local first = s.api.order == "rising" and scale.rank(s.witnesses[1].value or "")
   return first and search.lowest and search.lowest < first or false
end

--- Whether the newest witnesses are all there, and some have moved to later cursor values. Other
--- data may have the same keys at later values. So one witness must also be unchanged, unless the
--- job runs and may have read all unknown records.
---@param s tidemill.PolledApi
---@param hearing tidemill.Hearing
---@param t tidemill.Testimony
---@return boolean
local function have_moved_on(s, hearing, t)
   local is_trusted = t.all.same > 0 or hearing.is_urgent and not has_unread(s, hearing.first)
   if t.newest.gone > 0 or not is_trusted then return false end
   for i, item in pairs(hearing.first.found) do
      if is_updated(s.witnesses[i], item) then return true end
   end
   return false
end

--- Whether going on from a page would pass over records, or take a whole other list for new ones.
--- If all records are younger than the witnesses, those may only have expired.
---@param s tidemill.PolledApi
---@param search tidemill.WitnessSearch
---@param t tidemill.Testimony
---@return boolean
local function may_skip_pages(s, search, t)
   if not search.is_paged then return false end
   if s.cursor.floor then return s.api.order ~= "falling" or search.has_older == true end
   local has_names = s.witnesses[1].key ~= nil or s.o.cursor ~= nil
   return has_names and t.all.gone > COUNT and search.has_older == true
end

--- Whether going on would pass over records, or take a whole other list for new records.
---@param s tidemill.PolledApi
---@param hearing tidemill.Hearing
---@param t tidemill.Testimony
---@return boolean
local function may_skip(s, hearing, t)
   local search = assert(hearing.first)
   for i, item in pairs(search.found) do
      local is_left_out = is_passed(search, item)
         or not s:is_by_value() and not is_updated(s.witnesses[i], item)
      local is_same = witnesses.compare(s.witnesses[i], item.text, {}) == "same"
      if is_left_out and not is_same and t.all.changed + t.all.other > 0 then return true end
   end
   if not s:is_by_value() then return may_skip_pages(s, search, t) end
   return search.strangers >= math.min(COUNT, s.api.largest) and not have_moved_on(s, hearing, t)
end

--- Whether one of very few records has changed with the same cursor value, and will come again.
---@param s tidemill.PolledApi
---@param item tidemill.CursorItem
---@return boolean
local function is_second_change(s, item)
   return #s.witnesses < COUNT and s:is_by_value() and item.earlier ~= nil and not item.entry
end

--- Whether a changed record is surely that of its witness: it has the same key and time of
--- creation, or was updated since.
---@param s tidemill.PolledApi
---@param witness tidemill.Witness
---@param item tidemill.CursorItem
---@return boolean
local function is_explained(s, witness, item)
   local is_by_creation = s.o.cursor and digest.is_of_creation(s.o.cursor)
   if is_by_creation and item.has_key and item.salt == witness.value then return true end
   return is_updated(witness, item) or is_second_change(s, item)
end

--- Whether the old witnesses have changed too, in a field that has not changed before, while the
--- position passes over unknown records.
---@param s tidemill.PolledApi
---@param hearing tidemill.Hearing
---@return boolean
local function have_all_changed(s, hearing)
   local t, fickle = assert(hearing.testimony), s.api.fickle or {}
   if t.is_akin or t.all.changed < 2 * COUNT or hearing.first.strangers == 0 then
      return false
   end
   for name in pairs(t.differing) do
      if not fickle[name] then return true end
   end
   return false
end

--- Whether to say that the data may be other data, although nothing is refused. While the job runs,
--- it is usual that the newest records change, or that a queue loses all of them.
---@param s tidemill.PolledApi
---@param hearing tidemill.Hearing
---@param is_start boolean
---@return boolean
local function is_worth_a_warning(s, hearing, is_start)
   local t = assert(hearing.testimony)
   if hearing.is_same ~= nil or not witnesses.has_lost_newest(t) then return false end
   if have_all_changed(s, hearing) then return true end
   for i, item in pairs(hearing.first.found) do
      if is_explained(s, s.witnesses[i], item) then return false end
   end
   if is_start then return true end
   if t.all.same > 0 then return t.newest.gone == COUNT end
   return t.all.changed > COUNT or hearing.first.is_paged == true and t.all.gone > COUNT
end

--- Whether the records differ only in fields whose change was once suspect, and then adopted.
---@param s tidemill.PolledApi
---@param t tidemill.Testimony
---@return boolean
local function is_adopted_change(s, t)
   for name in pairs(t.differing) do
      if (s.api.fickle or {})[name] ~= ADOPTED then return false end
   end
   return next(t.differing) ~= nil
end

--- If one witness has changed, the others are worth a search through the whole list.
---@param s tidemill.PolledApi
---@param hearing tidemill.Hearing
---@param is_same_server boolean
---@return table<integer, string|false> texts as for witnesses.hear
---@return integer pages_max
local function search_first(s, hearing, is_same_server)
   local was_read = hearing.is_urgent and s.api.order == "falling" or not s.cursor.floor
   local reads_all = is_same_server and (was_read or hearing.reads_all)
   local pages_max = reads_all and ALL_PAGES_MAX or PAGES_MAX
   hearing.first = hearing.first or new_search(s)
   local texts = run_search(s, hearing.first, pages_max)
   local can_find_more = is_same_server and hearing.first.is_cut and not reads_all
   if not (can_find_more and reunion.has_new_change(s, hearing.first.found)) then
      return texts, pages_max
   end
   hearing.first, hearing.reads_all = nil, true
   return search_first(s, hearing, is_same_server)
end

---@param s tidemill.PolledApi as it was stored
---@param hearing tidemill.Hearing
---@param is_same_server boolean
---@return boolean|"suspect"|nil is_same
---@return string? why
function M.hold(s, hearing, is_same_server)
   local texts, pages_max = search_first(s, hearing, is_same_server)
   local t = witnesses.hear(s.witnesses, texts, function()
      if not hearing.second then s.net.pause(cursor.LOOK_MS) end
      hearing.second = hearing.second or new_search(s)
      return run_search(s, hearing.second, pages_max)
   end)
   t.is_akin = t.is_akin or is_same_server and is_adopted_change(s, t)
   local is_same, why = witnesses.judge(t, is_same_server, may_skip(s, hearing, t))
   hearing.testimony, hearing.is_same = t, is_same
   return is_same, why
end

--- The witnesses of the data as it is now.
---@param s tidemill.PolledApi
---@param search tidemill.WitnessSearch
---@param keeps_gone boolean
---@return tidemill.Witness[]
local function renew(s, search, keeps_gone)
   local list, is_falling = {}, s.api.order == "falling"
   for i = 1, is_falling and 0 or math.min(#(search.head or {}), COUNT) do
      witnesses.add(list, reunion.witness_of(s, search.head[i]))
   end
   for i = is_falling and 1 or math.max(#s.witnesses - COUNT + 1, 1), #s.witnesses do
      if search.found[i] then
         witnesses.add(list, reunion.witness_of(s, search.found[i]))
      elseif search.is_cut or keeps_gone then
         witnesses.add(list, s.witnesses[i])
      end
   end
   return list
end

--- Remember the fields that change in the same data.
---@param s tidemill.PolledApi
---@param hearing tidemill.Hearing
local function note_fickle(s, hearing)
   for name in pairs(hearing.is_same == false and {} or hearing.testimony.differing) do
      s.api.fickle = s.api.fickle or {}
      s.api.fickle[name] = hearing.is_same == "suspect" and ADOPTED or s.api.fickle[name] or true
   end
end

--- The source goes on after a hearing. A cursor that can be compared keeps witnesses that are gone,
--- since other records may come in their place.
---@param s tidemill.PolledApi
---@param hearing tidemill.Hearing
---@param is_start boolean
function M.conclude(s, hearing, is_start)
   local is_adopted = hearing.is_same == false or hearing.is_same == "suspect"
   local doubt = is_worth_a_warning(s, hearing, is_start) and OTHER_DATA
      or not is_adopted and witnesses.doubt_of_oldest(assert(hearing.testimony), "poll_http")
   if doubt then s:doubt("changed_last_rows", doubt) end
   note_fickle(s, hearing)
   s.witnesses = renew(s, assert(hearing.first), s:is_by_value() and not is_adopted)
   if hearing.testimony.all.gone > 0 then s.api.swept_ms = nil end
end

return M
