--- Checks that the pages of a backlog join (backlogs.lua). A link or a token may stand for an
--- offset. Then a deletion moves a record back to the page that was just read, and new records in
--- front move forgotten ones on to the next page.
---
--- So a pass keeps a *trail*: digests of its last records. Before it takes a page, it reads the
--- previous one again. If neither has the trail, it searches for that from the first page.
local answers = require "tidemill.connectors.poll_http.answers"
local digest = require "tidemill.connectors.lua.digest"
local is_as_noted = require("tidemill.connectors.poll_http.places").is_as_noted
local reunion = require "tidemill.connectors.poll_http.reunion"

local M = {}

---@class tidemill.Trail
---@field marks string in the order of the list
---@field request tidemill.PageRequest? that got the previous page
---@field ms number when the server gave its token; 0 if that was in an earlier pass
---@field has_news boolean? it had new records
---@field resume tidemill.PageRequest? during a search: where the pass was
---@field searches integer since the trail last grew
---@field small integer pages in a row, during a search

local MARKS_MAX = 500
local ENTRIES_OF_CROWD = 500 -- up to here, a later pass reads all again that this one takes
local ENTRIES_NEAR_LIMIT = 1500
local SEARCHES_MAX = 3
local TOKEN_LIFE_MS_MIN = 10000 -- one that is refused sooner can only be used once
local NONE = {}
local SEARCH = "the pages have shifted, so it looks for its last records from the first page on"

--- By what the trail knows a record. A field that changes in each answer is left out if possible.
---@param item tidemill.CursorItem matched
---@return string
local function mark_of(item)
   if not (item.has_key or item.is_fixed) then return assert(item.version) end
   return item.changed_at and digest.of(item.id .. item.changed_at) or assert(item.digest)
end

---@param trail tidemill.Trail
---@return table<string, integer> places in the trail, by mark
local function index_of(trail)
   local places = {}
   for i = 1, #trail.marks / digest.SIZE do
      places[trail.marks:sub((i - 1) * digest.SIZE + 1, i * digest.SIZE)] = i
   end
   return places
end

--- Where the trail begins on a page. One record alone may have moved, or have a twin.
---@param places table<string, integer>
---@param items tidemill.CursorItem[]
---@return integer? index
local function find_trail(places, items)
   for i, item in ipairs(items) do
      local after = items[i + 1]
      if places[mark_of(item)] and (not items[2] or after and places[mark_of(after)]) then
         return i
      end
   end
   return nil
end

--- Add records to the trail, but none that come before it.
---@param trail tidemill.Trail
---@param items tidemill.CursorItem[]
local function extend(trail, items)
   local places, marks = index_of(trail), { trail.marks }
   for i = find_trail(places, items) or 1, #items do
      local mark = mark_of(items[i])
      if not places[mark] then marks[#marks + 1], trail.searches = mark, 0 end
   end
   trail.marks = table.concat(marks):sub(-MARKS_MAX * digest.SIZE)
end

--- Whether a pass forgets records as it goes, or is about to.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@return boolean
local function is_forgetting(s, pass) return (pass.backlog_ms or s.cursor.ceiling) ~= nil end

--- Warn of a seam that was not checked, once no later pass is sure to make up for it.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
local function check_gap(s, pass)
   if pass.gap and (is_forgetting(s, pass) or #s.cursor.entries > ENTRIES_NEAR_LIMIT) then
      s:doubt_pages(pass.gap)
      pass.gap = nil
   end
end

--- Fields have been left out of all versions. The trail gets the new ones, if they are known.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param versions table<string, string> as from Cursor:ignore
function M.replace_versions(s, pass, versions)
   local trail = pass.trail
   if not trail then return end
   trail.marks = trail.marks:gsub(("."):rep(digest.SIZE), versions)
   if not index_of(trail)[digest.UNKNOWN] then return end
   pass.trail, pass.gap = nil, "a field has begun to differ in each answer"
   check_gap(s, pass)
end

--- A pass has taken the records of a page that has some.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@param news integer
function M.note(s, pass, page, items, news)
   check_gap(s, pass)
   if pass.has_lost_trail or pass.is_seeking then return end
   local is_crowded = #s.cursor.entries > ENTRIES_OF_CROWD
   if not (is_forgetting(s, pass) or is_crowded and page.next) then return end
   if s:is_by_value() and not (page.next or pass.trail) then return end
   local trail = pass.trail or { marks = "", searches = 0, small = 0 }
   extend(trail, items)
   trail.request, trail.ms, trail.has_news = pass.request, pass.request_ms or 0, news > 0
   pass.trail = trail
end

--- How many bytes of the position the trail takes, with its requests.
---@param pass tidemill.PagePass
---@return integer
function M.size_of(pass)
   return pass.trail and #pass.trail.marks + 4 * #(pass.request.page or "") or 0
end

-- --- the search ---

---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
local function give_up(s, pass)
   s:jump(assert(pass.trail.resume))
   pass.trail, pass.has_lost_trail, pass.recovered_ms = nil, true, nil
   s:doubt_pages("the pages have shifted, and it cannot go on from its last records")
end

--- Begin to search for the trail.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
function M.search(s, pass)
   local trail = assert(pass.trail)
   trail.resume, trail.request, trail.small = trail.resume or pass.request, nil, 0
   trail.searches = trail.searches + 1
   if trail.searches > SEARCHES_MAX then return give_up(s, pass) end
   if s.api.has_twins then
      s:doubt_pages("the pages have shifted, and records have the same text")
   end
   s:jump { value = pass.sent }
   s.net.notice(SEARCH)
end

--- Pass over a page, if the pass is searching and the page lacks the trail.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@return boolean is_passed
function M.pass_over(s, pass, page, items)
   local trail = pass.trail
   if not (trail and trail.resume) then return false end
   s.cursor:match(items)
   if find_trail(index_of(trail), items) then
      trail.resume = nil
      s.net.notice(nil)
      return false
   end
   -- A feed always names a next page, and may have a new record now and then.
   trail.small = 2 * #items >= s.api.largest and 0 or trail.small + 1
   local request = s:request_after(page, pass.request)
   if request and trail.small < answers.EMPTY_PAGES_MAX then
      s:check_circle(request)
      pass.request = request
   else
      give_up(s, pass)
   end
   s.has_advanced = true
   return true
end

-- --- a seam ---

---@param s tidemill.PolledApi
---@return boolean
local function may_grow_in_front(s) return (s.api.order or "rising") ~= "rising" end

---@param item tidemill.CursorItem matched
---@return boolean
local function is_remembered(item) return (item.entry or item.earlier) ~= nil end

--- Leave out the records that the pass has taken and forgotten: those before the trail. If the list
--- grows at its head, an unknown record just before the trail may be new, since the trail would
--- have it otherwise. That holds for half the trail's length; deletions bring older records nearer.
---@param s tidemill.PolledApi
---@param places table<string, integer>
---@param items tidemill.CursorItem[]
---@param first integer where the trail begins; 1 if that is on an earlier page
---@return tidemill.CursorItem[]
local function without_forgotten(s, places, items, first)
   local is_rising, kept = not may_grow_in_front(s), {}
   if is_rising and s:is_by_value() then return items end -- their values tell
   local reach = not is_rising and first > 1 and places[mark_of(items[first])] / 2 or 0
   for i, item in ipairs(items) do
      local is_forgotten = i < first - reach or not is_rising and places[mark_of(item)]
      if is_remembered(item) or item.is_twin or not is_forgotten then kept[#kept + 1] = item end
   end
   return kept
end

--- The first page of a pass may begin below the floor, and then the trail does too.
---@param s tidemill.PolledApi
---@param places table<string, integer>
---@param items tidemill.CursorItem[] of the page that a search has found
---@param first integer where the trail begins
---@return integer first where its remembered records begin
local function skip_forgotten(s, places, items, first)
   if may_grow_in_front(s) then return first end
   while items[first] and places[mark_of(items[first])] and not is_remembered(items[first]) do
      first = first + 1
   end
   return first
end

--- What tells that a record is on a page: its version, and its key if no other record has that.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
---@return fun(item: tidemill.CursorItem): boolean
local function is_among(s, items)
   local versions, keys, are_unique = {}, {}, true
   for _, item in ipairs(items) do
      local key = assert(reunion.key_of(s.o, item) or item.version)
      are_unique, keys[key], versions[item.version] = are_unique and not keys[key], true, true
   end
   return function(item)
      return versions[item.version] or are_unique and keys[reunion.key_of(s.o, item)] or false
   end
end

--- Whether the pass has met a record, or the same one before an edit.
---@param s tidemill.PolledApi
---@param places table<string, integer>
---@param item tidemill.CursorItem matched
---@return boolean
local function is_seen(s, places, item)
   local earlier = item.earlier
   if item.entry and item.entry.is_met or places[mark_of(item)] then return true end
   if not earlier then return false end
   local is_unique = not (s:is_by_value() or s.api.has_shared_ids)
   return places[earlier.version] ~= nil or is_unique and earlier.is_met == true
end

--- The records of the previous page that the pass has not seen there, and the next page lacks. One
--- without an id may be a changed one, unless it follows all known ones.
---@param s tidemill.PolledApi
---@param places table<string, integer>
---@param previous tidemill.CursorItem[]
---@param items tidemill.CursorItem[] of the next page
---@return tidemill.CursorItem[]
local function find_hidden(s, places, previous, items)
   local is_on_page, hidden = is_among(s, items), {}
   for _, item in ipairs(previous) do
      if not (is_seen(s, places, item) or is_on_page(item)) then
         hidden[#hidden + 1], item.is_hidden = item, true
      end
      while places[mark_of(item)] and hidden[1] and not hidden[#hidden].id do
         hidden[#hidden] = nil
      end
   end
   return hidden
end

--- Whether a known record that slips matters. It would keep its earlier rank, and be forgotten
--- while it is still above the floor.
---@param s tidemill.PolledApi
---@return boolean
local function watches_known(s)
   return not s:is_by_value() and #s.cursor.entries > ENTRIES_NEAR_LIMIT
end

--- Whether a record may lie between the previous page and this one, and no later pass may make up
--- for it. A pass in a crowded position forgets records before it knows that they are a backlog.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@return boolean
local function may_hide(s, pass, page, items)
   local trail = assert(pass.trail)
   if not trail.request or page.next and not items[1] then return false end
   if not (page.next or is_forgetting(s, pass)) then return pass.pages > 1 and watches_known(s) end
   for _, item in ipairs(items) do
      if not item.entry then return true end
   end
   return trail.has_news or watches_known(s)
end

--- Where the trail begins on the previous page. That page may have had only one record.
---@param trail tidemill.Trail
---@param places table<string, integer>
---@param previous tidemill.CursorItem[]
---@return integer? index
local function find_trail_again(trail, places, previous)
   local is_last = previous[1] and mark_of(previous[1]) == trail.marks:sub(-digest.SIZE)
   return is_last and 1 or find_trail(places, previous)
end

--- A deletion moves a record to the previous page, and a new record at the head moves it back, so
--- neither answer has it. The next seam would show it. On what may be the last page, look at once.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[] of that page
---@param previous tidemill.CursorItem[] gets the records that have come in front of those
local function add_last_look(s, pass, page, items, previous)
   local last = items[#items]
   local may_end = not page.next or last and last.entry
   if not (may_end and pass.trail.has_news and may_grow_in_front(s)) then return end
   local is_read, is_on_page = is_among(s, previous), is_among(s, items)
   for _, item in ipairs(s:look(pass.request) or NONE) do
      if is_on_page(item) then return end
      if not is_read(item) then previous[#previous + 1] = item end
   end
end

--- Whether the previous page is as it was. The trail says less, since records may have twins.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param previous tidemill.CursorItem[] the previous page, if it was read again
---@return boolean
local function is_unmoved(s, pass, previous)
   return not may_grow_in_front(s) and is_as_noted(pass.previous, previous)
      and (s:is_feed() or #previous == pass.previous.count)
end

--- The records to take of a page on which the trail begins. Unless a search has led there, twins of
--- its records may only look like it.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param places table<string, integer>
---@param items tidemill.CursorItem[]
---@param first integer where the trail begins
---@return tidemill.CursorItem[]
local function go_on_from(s, pass, places, items, first)
   if pass.trail.request and s.api.has_twins and not may_grow_in_front(s) then return items end
   if not pass.trail.request then first = skip_forgotten(s, places, items, first) end
   local kept = without_forgotten(s, places, items, first)
   if #kept < #items then s.cursor:match(kept, pass) end
   return kept
end

--- Neither page has the trail.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param is_refused boolean the previous page
---@return boolean may_take this page
local function miss_trail(s, pass, is_refused)
   if is_refused and s.net.now() - pass.trail.ms < TOKEN_LIFE_MS_MIN then
      pass.trail, pass.has_lost_trail, pass.gap = nil, true, "the API refuses to send a page again"
      check_gap(s, pass)
      return true
   end
   M.search(s, pass)
   return false
end

--- Check that a page joins the previous one, before its records are taken.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[] matched
---@return tidemill.CursorItem[]? items those to take; nil if the pass searches for its trail
---@return tidemill.CursorItem[]? hidden to take before them
function M.check(s, pass, page, items)
   local trail = pass.trail
   if not trail then return items end
   local places = index_of(trail)
   if trail.request and not pass.request.page then return without_forgotten(s, places, items, 1) end
   local is_checked = may_hide(s, pass, page, items)
   local previous = is_checked and s:look(assert(trail.request)) or NONE
   if is_unmoved(s, pass, previous) then return items end
   local first = find_trail_again(trail, places, previous)
   if first then
      previous = without_forgotten(s, places, previous, first)
      add_last_look(s, pass, page, items, previous)
      local hidden = find_hidden(s, places, previous, items)
      extend(trail, hidden)
      return without_forgotten(s, places, items, 1), hidden
   end
   first = find_trail(places, items)
   if first then return go_on_from(s, pass, places, items, first) end
   if not is_checked or miss_trail(s, pass, previous == NONE) then return items end
   return nil
end

return M
