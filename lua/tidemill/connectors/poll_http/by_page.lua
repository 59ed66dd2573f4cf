--- The passes through an API whose places are opaque: links, tokens, or ids that have no order.
--- Records are ranked by where they were last read.
---
--- If the oldest come first, a pass goes from a recent page to the end. If the newest come first,
--- it goes from the first page, the *head*, to records that are known.
local clocks = require "tidemill.connectors.poll_http.clocks"
local cursor = require "tidemill.connectors.lua.cursor"
local edits = require "tidemill.connectors.poll_http.edits"
local identity = require "tidemill.connectors.poll_http.identity"
local order = require "tidemill.connectors.poll_http.order"
local states = require "tidemill.connectors.poll_http.states"
local sweeps = require "tidemill.connectors.poll_http.sweeps"
local twins = require "tidemill.connectors.poll_http.twins"

local M = {}

local PAGES_KEPT = 2 -- settled ones, in case pages shift
local ANCHORS = 300 -- settled records at which a pass from the head can stop
local INDEX_MAX = 1e9

---@param s tidemill.PolledApi
---@param place string?
---@return tidemill.PageRequest
function M.request_for(s, place)
   return s:goes_by_id() and { value = place } or { page = place }
end

--- Where a pass through a list with the oldest first begins. A thorough one begins at the floor,
--- or where the floor would be if the position forgot records.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@return tidemill.CursorMark? from nil for the first page
local function choose_start(s, pass)
   local c = s.cursor
   local function is_settled(entry) return c:is_settled(entry) end
   local base, near = c.floor, c.floor
   if sweeps.keeps_all(s) then
      base = c:find(PAGES_KEPT * s.api.largest, nil, is_settled)
      near = c:find(2 * PAGES_KEPT * s.api.largest, nil, is_settled)
   end
   if pass.is_sweep then
      pass.is_whole, pass.old_rank = true, base and base.rank
      return nil
   end
   local from = base
   if not pass.is_thorough then from = c:find(0) end
   pass.from, pass.near = from and from.rank, near and near.rank
   pass.is_whole = pass.from == (base and base.rank)
   return from
end

---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
function M.begin(s, pass)
   local api = s.api
   api.count = (api.count or 0) + 1
   pass.first_rank = ("%012d"):format(api.count)
   clocks.begin(s, pass)
   if api.order == "falling" then
      pass.request, pass.is_whole, pass.number, pass.index = {}, pass.is_thorough, api.count, 0
      return
   end
   local from = choose_start(s, pass)
   pass.request = M.request_for(s, from and from.place)
   if api.tip and not pass.is_thorough then pass.request, pass.is_at_tip = api.tip, true end
   pass.is_at_head = not from and not pass.is_at_tip
   pass.must_check_head = pass.is_thorough or not api.order
end

M.items = identity.items

---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[] matched
---@return "take"|"anew" verdict whether to take the page, or to begin the pass again
function M.check(s, pass, page, items)
   local verdict = order.check(s, pass, page, items)
   if verdict == "take" then twins.review(s, pass, page, items) end
   return verdict
end

-- --- the records ---

--- The oldest third of the entries, numbered from the oldest. Forgotten records follow them. If the
--- pass repeats the beginning of a backlog, the entries from its first attempt are left out,
--- because unread records follow them.
---@param s tidemill.PolledApi
---@return table<tidemill.CursorEntry, integer>
local function anchors_of(s)
   if s.met.anchors then return s.met.anchors end
   local anchors, entries, backlog_ms = {}, {}, s.pass.backlog_ms or math.huge
   for _, entry in ipairs(s.cursor.floor and s.cursor:sorted() or {}) do
      entries[#entries + 1] = entry.ms < backlog_ms and entry or nil
   end
   for i = 1, math.ceil(#entries / 3) do anchors[entries[i]] = i end
   s.met.anchors = anchors
   return anchors
end

--- Whether a pass from the head has come to a record behind which nothing is new.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
---@param reads_all boolean
---@return boolean
local function has_anchor(s, items, reads_all)
   local anchors = anchors_of(s)
   for _, item in ipairs(items) do
      local entry = item.entry
      if entry and not entry.is_met then
         if anchors[entry] == 1 or not reads_all and s.cursor:is_settled(entry) then return true end
      end
   end
   return false
end

--- How many records lie between a page and the next known one that the pass has not come to.
---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[] of that page
---@return integer? count nil if no known record follows nearby
local function count_to_known(s, page, items)
   local count, on_page = 0, {}
   for _, item in ipairs(items) do on_page[item.entry or item] = true end
   for later in s:look_ahead(page, cursor.ENTRIES_BETWEEN_PASSES) do
      for _, item in ipairs(later) do
         local entry = item.entry
         if entry and not (entry.is_met or on_page[entry]) then return count end
         count = count + 1
      end
   end
   return nil
end

--- Whether a pass from the head has left the known records, although it has met no anchor: those
--- may be deleted. Unknown records near the floor are late if a known one follows, else forgotten.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@return boolean
local function is_past_known(s, pass, page, items)
   local anchors, met = anchors_of(s), s.met
   for _, item in ipairs(items) do
      if item.entry and anchors[item.entry] then pass.is_near_floor = true end
   end
   if not (pass.is_near_floor and items[1]) or items[#items].entry then return false end
   if pass.index + #items <= (met.late_until or 0) then return false end
   local count = count_to_known(s, page, items)
   met.late_until = count and pass.index + #items + count
   return not count
end

---@param items tidemill.CursorItem[]
---@param rank string
---@return boolean
local function has_known_above(items, rank)
   for _, item in ipairs(items) do
      local entry = item.entry or item.earlier
      if entry and entry.rank > rank then return true end
   end
   return false
end

--- On the pages that only a sweep reads, a changed record counts as known, unless the list is in
--- the order of change.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[]
local function pass_over_changes(s, pass, items)
   if pass.old_rank and has_known_above(items, pass.old_rank) then pass.old_rank = nil end
   for _, item in ipairs((pass.old_rank or pass.is_past_anchor) and items or {}) do
      local entry = item.entry or item.earlier
      if not entry then s.met.has_grown_inside = true end
      if s.api.edits ~= "move" then item.entry = entry end
   end
   if s.api.order == "falling" and has_anchor(s, items, false) then pass.is_past_anchor = true end
end

--- Decide whether a pass from the head ends with a page.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@return boolean is_at_anchor
local function check_end(s, pass, page, items)
   local c, last = s.cursor, items[#items]
   if not last or twins.may_precede_known(s, pass, items) then return false end
   local reads_all = not (s.api.is_sure or c.floor) and #c.entries <= ANCHORS
   local is_at_anchor = has_anchor(s, items, reads_all) or is_past_known(s, pass, page, items)
   pass.ends_with_new = reads_all and not (last.entry or last.is_twin)
   pass.is_over = is_at_anchor or not pass.is_thorough and last.entry and not last.entry.is_met
   return is_at_anchor
end

---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[]
---@param page tidemill.PageAnswer
---@return fun(i: integer): boolean
local function rank_from_head(s, pass, items, page)
   local c, last_known = s.cursor, 0
   for i, item in ipairs(items) do
      item.rank = ("%012d%09d"):format(pass.number, INDEX_MAX - pass.index - i)
      if item.entry then last_known = i end
   end
   local is_at_anchor = check_end(s, pass, page, items)
   if pass.is_sweep then pass.is_over = false end
   pass.index = pass.index + #items
   if not (is_at_anchor and c.floor) then last_known = #items end
   return function(i) return i > last_known or items[i].is_echo == true end
end

---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@return boolean
local function is_at_floor(s, pass)
   return s.cursor.floor ~= nil and pass.is_whole and not pass.has_begun and not pass.is_at_tip
end

--- The index of the first record that may be new. Forgotten ones come in front of the known ones
--- while a pass seeks those, and if pages have shifted.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[]
---@param first_known integer?
---@return number
local function find_first_new(s, pass, items, first_known)
   local c, request = s.cursor, pass.request
   if pass.is_seeking then
      if not first_known then return math.huge end
      c.floor = { rank = "", place = request.value or request.page, is_in_page = true }
      pass.is_seeking = false
      return first_known
   end
   if not (first_known and is_at_floor(s, pass)) then return 1 end
   return (c.floor.is_in_page or c:is_settled(items[first_known].entry)) and first_known or 1
end

--- Whether a page has a new record in front of a settled one.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
---@param first_new number
---@return boolean
local function has_grown_inside(s, items, first_new)
   local has_new = false
   for i, item in ipairs(items) do
      if has_new and item.entry and s.cursor:is_settled(item.entry) then return true end
      has_new = has_new or i >= first_new and not (item.entry or item.earlier)
   end
   return false
end

--- Note whether a new record without a name, on a page that is not polled, precedes a known one.
---@param met table
---@param items tidemill.CursorItem[]
---@param first_new number
local function note_nameless(met, items, first_new)
   for i, item in ipairs(items) do
      met.has_nameless_inside = met.has_nameless_inside or met.has_nameless and item.entry ~= nil
      if i >= first_new and not (item.id or item.entry or item.is_plain) then
         met.has_nameless = true
      end
   end
end

--- Likewise if the newest come first: whether it follows a known one.
---@param met table
---@param items tidemill.CursorItem[]
local function note_nameless_behind(met, items)
   for _, item in ipairs(items) do
      met.has_known = met.has_known or item.entry ~= nil and not item.has_risen
      if met.has_known and not (item.id or item.entry or item.is_plain or item.is_twin) then
         met.has_nameless_inside = true
      end
   end
end

--- A pass from the floor begins with settled records. If it does not, the pages may have shifted so
--- far that it has passed over others.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[] of its first page
---@return boolean
local function lacks_settled(s, pass, items)
   local c = s.cursor
   if not (pass.is_whole and pass.from) or pass.is_at_tip then return false end
   for _, item in ipairs(items) do
      local entry = item.entry
      if entry and c:is_settled(entry) then return false end
   end
   for _, entry in ipairs(c.entries) do
      if entry.rank > pass.from and c:is_settled(entry) then return true end
   end
   return false
end

--- The index of the first known record. While a pass seeks that, a single record with only a known
--- id may be a forgotten one that shares it.
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[]
---@return integer?
local function find_first_known(pass, items)
   for i, item in ipairs(items) do
      local entry, after = item.entry, items[i + 1] or item
      local is_alone = pass.is_seeking and not (after.entry or after.earlier)
      if entry and not (is_alone and entry.version ~= item.version) then return i end
   end
   return nil
end

--- Rank the records of a page.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[]
---@param page tidemill.PageAnswer
---@return fun(i: integer): boolean is_forgotten whether a record was given, and then forgotten
function M.forgotten(s, pass, items, page)
   local api = s.api
   if pass.is_sweep then pass_over_changes(s, pass, items) end
   edits.review(s, pass, page, items)
   if api.order == "falling" then
      note_nameless_behind(s.met, items)
      return rank_from_head(s, pass, items, page)
   end
   api.count = api.count + 1
   for _, item in ipairs(items) do
      if s:goes_by_id() then api.count = api.count + 1 end
      item.rank = ("%012d"):format(api.count)
   end
   local first_new = find_first_new(s, pass, items, find_first_known(pass, items))
   s.met.has_grown_inside = s.met.has_grown_inside or has_grown_inside(s, items, first_new)
   note_nameless(s.met, items, first_new)
   if items[1] and not pass.has_begun then
      pass.has_begun, pass.has_overshot = true, lacks_settled(s, pass, items) or nil
   end
   return function(i) return i < first_new or items[i].is_echo == true end
end

--- Check that the parameter has led to the records after an id.
---@param s tidemill.PolledApi
---@param sent string?
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@return boolean has_moved
local function has_moved(s, sent, page, items)
   local is_same = items[#items].salt == sent
   if not sent or #items == 1 then return not is_same end
   local has_gone_back = not is_same and s.met.first == items[1].version
   if has_gone_back or is_same and s:may_be_full(page) then
      s:doubt("unordered_pages", ("with %s=%s, the API does not send the records after that one, "
         .. "so they may be missed; check parameter"):format(s.o.parameter, sent))
   end
   return not (is_same or has_gone_back)
end

---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
local function check_last(s, page)
   if not (page.has_more and page.records[1]) then return end
   s:doubt("missed_pages", "the API says that it has more records, but names no next page; set "
      .. "next, or cursor and parameter")
end

--- The request after a page whose records were taken.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@return tidemill.PageRequest?
function M.next(s, pass, page, items)
   if pass.is_over then return nil end
   if page.next then return page.next end
   if not s:goes_by_id() then return check_last(s, page) end
   if page.has_more == false or not items[1] or s.api.has_links then return nil end
   if not has_moved(s, pass.request.value, page, items) then return nil end
   s.met.first = items[1].version
   return { value = items[#items].salt }
end

--- The server no longer knows the place at which a pass begins. Look for the known records from
--- the first page on.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@return boolean can_seek
function M.seek(s, pass)
   if pass.is_seeking or s.api.order == "falling" or not s.cursor.entries[1] then return false end
   local has_forgotten = (s.cursor.floor or s.cursor.ceiling) ~= nil
   pass.request, pass.is_seeking, pass.from, pass.is_whole = {}, has_forgotten, nil, true
   pass.is_at_tip, s.api.tip = nil, nil
   return true
end

--- Whether records have left the pages that this pass has read. Then others may have moved to
--- earlier pages.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@return boolean
local function have_records_left(s, pass)
   local have_left = false
   for _, entry in ipairs(s.cursor.entries) do
      local is_missed = not entry.is_met and entry.rank > (pass.from or "") and not s.gone[entry]
      if is_missed and not cursor.is_superseded(entry) then
         have_left, s.gone[entry] = true, true
      end
   end
   return have_left
end

--- A new record among old ones may be a new version of one that has left.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param have_left boolean as from have_records_left
local function check_growth(s, pass, have_left)
   local is_from_head = s.api.order == "falling"
   if s.met.has_nameless_inside and (have_left or is_from_head and have_records_left(s, pass)) then
      s.net.warn("shifted_pages", "a record on an earlier page seems to have changed, and has come "
         .. "again; set key to the field that identifies a record")
   end
   if not s.met.has_grown_inside or have_left or pass.is_at_tip then return end
   if sweeps.keeps_all(s) then
      s.api.is_unordered = true
   elseif s.cursor.floor then
      s:doubt("unordered_pages", "a record has appeared among older ones, so such records on "
         .. "earlier pages are missed; ask for an order by time in the url, or raise overlap")
   end
end

---@param s tidemill.PolledApi
---@return number count of the settled records that stay known
local function count_kept(s)
   if sweeps.keeps_all(s) then return math.huge end
   return s.api.order == "falling" and ANCHORS or PAGES_KEPT * s.api.largest
end

--- Whether the pass has met the first record of the list. Then the older ones have expired.
---@param s tidemill.PolledApi
---@return boolean
local function has_read_from_head(s)
   local items = s:look {}
   return items ~= nil and (not items[1] or items[1].entry ~= nil and items[1].entry.is_met == true)
end

--- Say if a pass from the floor has not found its place. A sweep makes up for that, if it can.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param have_left boolean as from have_records_left
local function check_shift(s, pass, have_left)
   local api, has_overshot = s.api, pass.has_overshot and not has_read_from_head(s)
   if has_overshot and sweeps.keeps_all(s) then api.swept_ms = nil end
   if not (s.cursor.floor and api.has_end) then return end
   local is_lost = not pass.has_met_known and (have_left or api.order == "falling")
   if is_lost or has_overshot then
      s:doubt_pages(is_lost and "none of the last records is where it was"
         or "the pages have shifted far")
   end
end

--- A pass from the floor has ended.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param have_left boolean as from have_records_left
local function settle(s, pass, have_left)
   check_shift(s, pass, have_left)
   if pass.is_thorough and not (have_left and pass.pages > 1) then
      s.cursor:settle(pass.began_ms, count_kept(s))
   end
end

--- A pass has read the whole list.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
local function finish_whole_list(s, pass)
   sweeps.note_whole(s)
   states.note_absent(s)
   states.forget(s, pass)
   if pass.is_sweep then sweeps.finish(s, pass) end
end

---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
function M.finish(s, pass)
   if pass.is_seeking then
      s.pass = nil
      s.net.fail("the API refuses the stored page, and lists none of the last records any more; "
         .. "to read all that it has, use --reread poll_http")
   end
   local have_left = s.api.order ~= "falling" and not pass.is_at_tip and have_records_left(s, pass)
   check_growth(s, pass, have_left)
   sweeps.check_end(s, pass)
   states.check_replaced(s, pass, have_left)
   s.must_look_back = have_left and not pass.is_whole
   if not (pass.from or pass.is_over or pass.is_at_tip) then finish_whole_list(s, pass) end
   sweeps.make_room(s)
   twins.finish(s)
   if not pass.is_whole then return end
   if pass.ends_with_new and pass.has_met_known and not pass.is_over then -- it grows at its end
      s.cursor:unrank()
      s.api.order, s.api.swept_rank, s.must_look_back = nil, nil, true
      return
   end
   settle(s, pass, have_left)
end

return M
