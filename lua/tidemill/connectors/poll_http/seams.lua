--- Checks that the pages of a backlog join (backlogs.lua). A link or a token may stand for an
--- offset. Then a deletion moves a record back to the page that was just read, and new records in
--- front move forgotten ones on to the next page.
---
--- So a pass keeps a *trail*: the names of its last records. Before it takes a page, it reads the
--- previous one again. If neither has the trail, it searches for that from the first page.
local answers = require "tidemill.connectors.poll_http.answers"
local digest = require "tidemill.connectors.lua.digest"
local json_text = require "tidemill.connectors.lua.json_text"

local M = {}

---@class tidemill.Trail
---@field names string digests, in the order of the list
---@field request tidemill.PageRequest? that got the previous page
---@field ms number when that was read
---@field has_news boolean? it had new records
---@field resume tidemill.PageRequest? during a search: where the pass was
---@field searches integer since the trail last grew
---@field empty integer pages in a row, during a search

local NAMES_MAX = 500
local SEARCHES_MAX = 3
local TOKEN_LIFE_MS_MIN = 10000 -- one that is refused sooner can only be used once
local NONE = {}

---@param item tidemill.CursorItem matched
---@return string
local function name_of(item) return assert(item.is_fixed and item.digest or item.version) end

---@param trail tidemill.Trail
---@return table<string, integer> places in the trail, by name
local function index_of(trail)
   local places = {}
   for i = 1, #trail.names / digest.SIZE do
      places[trail.names:sub((i - 1) * digest.SIZE + 1, i * digest.SIZE)] = i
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
      if places[name_of(item)] and (not items[2] or after and places[name_of(after)]) then
         return i
      end
   end
   return nil
end

---@param trail tidemill.Trail
---@param items tidemill.CursorItem[]
local function extend(trail, items)
   local places, names = index_of(trail), { trail.names }
   for _, item in ipairs(items) do
      if not places[name_of(item)] then names[#names + 1], trail.searches = name_of(item), 0 end
   end
   trail.names = table.concat(names):sub(-NAMES_MAX * digest.SIZE)
end

--- A pass has taken the records of a page that has some.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[]
---@param news integer
function M.note(s, pass, items, news)
   local is_backlog = pass.backlog_ms or s.cursor.ceiling
   if pass.has_lost_trail or not (is_backlog and pass.is_linked) then return end
   local trail = pass.trail or { names = "", searches = 0, empty = 0 }
   extend(trail, items)
   trail.request, trail.ms, trail.has_news = pass.request, s.net.now(), news > 0
   pass.trail = trail
end

-- --- the search ---

---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
local function give_up(s, pass)
   s:doubt("shifted_pages", "the pages have shifted, and the last records that it has read are "
      .. "gone, so records may be missed or come twice; page by a cursor")
   s:jump(assert(pass.trail.resume))
   pass.trail, pass.has_lost_trail = nil, true
end

--- Begin to search for the trail.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
function M.search(s, pass)
   local trail = assert(pass.trail)
   trail.resume, trail.request, trail.empty = trail.resume or pass.request, nil, 0
   trail.searches = trail.searches + 1
   if trail.searches > SEARCHES_MAX then return give_up(s, pass) end
   s:jump { value = pass.sent }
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
      return false
   end
   trail.empty = items[1] and 0 or trail.empty + 1
   if page.next and page.has_more ~= false and trail.empty < answers.EMPTY_PAGES_MAX then
      s:check_circle(page.next)
      pass.request = page.next
   else
      give_up(s, pass)
   end
   return true
end

-- --- a seam ---

--- The records of a page that the pass has not taken and forgotten. Those in front of the trail
--- were taken, unless the trail reaches back far enough to say otherwise.
---@param s tidemill.PolledApi
---@param places table<string, integer>
---@param items tidemill.CursorItem[]
---@param first integer where the trail begins; 1 if that is on an earlier page
---@return tidemill.CursorItem[]
local function without_forgotten(s, places, items, first)
   local may_grow_in_front, kept = (s.api.order or "rising") ~= "rising", {}
   local reach = may_grow_in_front and first > 1 and places[name_of(items[first])] / 2 or 0
   for i, item in ipairs(items) do
      local is_forgotten = i < first - reach or not item.may_be_twin and places[name_of(item)]
      if item.entry or not is_forgotten then kept[#kept + 1] = item end
   end
   return kept
end

--- The new records of the previous page, up to where the next one begins. One without a name may
--- be a changed one, unless it follows all known ones.
---@param s tidemill.PolledApi
---@param previous tidemill.CursorItem[]
---@param items tidemill.CursorItem[] of the next page
---@return tidemill.CursorItem[]
local function find_hidden(s, previous, items)
   local function key_of(item)
      return json_text.field(item.text, s.o.key or "id") or item.version
   end
   local ahead, hidden = {}, {}
   for _, item in ipairs(items) do ahead[key_of(item)] = true end
   for _, item in ipairs(previous) do
      if ahead[key_of(item)] then break end
      while item.entry and hidden[1] and not hidden[#hidden].id do hidden[#hidden] = nil end
      if not item.entry then hidden[#hidden + 1], item.is_hidden = item, true end
   end
   return hidden
end

--- Read the previous page again.
---@param s tidemill.PolledApi
---@param trail tidemill.Trail
---@return tidemill.CursorItem[]? items nil if the server refuses
local function look_back(s, trail)
   local request = assert(trail.request)
   local page = answers.try(s.o, s.net, request, answers.find)
   local items = page and s:way().items(s, page, request)
   for _, item in ipairs(items or {}) do item.may_be_twin = nil end
   s.cursor:match(items or {})
   return items
end

--- Whether a new record may lie between the previous page and this one.
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@return boolean
local function may_hide(pass, page, items)
   local trail = assert(pass.trail)
   if not (trail.request and pass.request.page) or page.next and not items[1] then return false end
   for _, item in ipairs(items) do
      if not item.entry then return true end
   end
   return trail.has_news == true
end

--- Check the seam in front of a page, before its records are taken.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[] matched
---@return tidemill.CursorItem[]? items those to take; nil if the pass searches for its trail
---@return tidemill.CursorItem[]? hidden to take before them
function M.check(s, pass, page, items)
   local trail = pass.trail
   if not trail then return items end
   local places, is_checked = index_of(trail), may_hide(pass, page, items)
   local previous = is_checked and look_back(s, trail) or NONE
   local first = find_trail(places, previous)
   if first then
      local hidden = find_hidden(s, without_forgotten(s, places, previous, first), items)
      extend(trail, hidden)
      return without_forgotten(s, places, items, 1), hidden
   end
   first = find_trail(places, items)
   if first then
      items = without_forgotten(s, places, items, first)
      s.cursor:match(items, pass)
   end
   local is_single_use = previous == NONE and s.net.now() - trail.ms < TOKEN_LIFE_MS_MIN
   if first or is_single_use or not is_checked then return items end
   return M.search(s, pass)
end

return M
