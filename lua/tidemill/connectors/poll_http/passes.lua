--- Reads an API in passes (connectors/lua/cursor.lua). by_value.lua and by_page.lua say where a
--- pass begins and how it goes on. This file has the loop that they share.
local answers = require "tidemill.connectors.poll_http.answers"
local backlogs = require "tidemill.connectors.poll_http.backlogs"
local by_page = require "tidemill.connectors.poll_http.by_page"
local by_value = require "tidemill.connectors.poll_http.by_value"
local clocks = require "tidemill.connectors.poll_http.clocks"
local cursor = require "tidemill.connectors.lua.cursor"
local json_text = require "tidemill.connectors.lua.json_text"
local mill = require("tidemill.connectors.lua.shipped").mill
local positions = require "tidemill.connectors.poll_http.positions"
local repeats = require "tidemill.connectors.poll_http.repeats"
local rests = require "tidemill.connectors.poll_http.rests"
local reunion = require "tidemill.connectors.poll_http.reunion"
local seams = require "tidemill.connectors.poll_http.seams"
local shared_ids = require "tidemill.connectors.poll_http.shared_ids"
local states = require "tidemill.connectors.poll_http.states"
local sweeps = require "tidemill.connectors.poll_http.sweeps"
local versions = require "tidemill.connectors.poll_http.versions"

local M = {}

---@alias tidemill.PageNote { request: table, count: integer, last: string, digest: string }

--- It is stored, so that a pass goes on after a failure. The ways of paging add their own fields.
---@class tidemill.PagePass: tidemill.CursorPass
---@field request tidemill.PageRequest the next one
---@field request_ms number? when the previous page named that request
---@field previous tidemill.PageNote? the last page with records
---@field opening tidemill.PageNote? the first page of the list, if the pass began there
---@field is_among_known boolean? most of the last page was known from an earlier pass
---@field began_ms number
---@field is_whole boolean it began at the floor
---@field is_thorough boolean? it begins at the floor, and takes no short page for the last
---@field is_due boolean? it will settle records
---@field is_sweep boolean? it reads the whole list (sweeps.lua)
---@field backlog_ms number? it begins a backlog again, `overlap` after the attempt of that time
---@field is_confirmed boolean? it reads the data of the position (reunion.lua)
---@field is_heard boolean? a hearing has decided that (hearing.lua)
---@field head tidemill.Witness[]? of its first pages, if the newest come first (reunion.lua)
---@field is_rereading boolean? it has gone back to records that it has met, and has met no new one
---@field is_linked boolean? it has followed a link or a token
---@field trail tidemill.Trail? (seams.lua)
---@field has_lost_trail boolean?
---@field gap string? why a seam was not checked, until that is said
---@field clocks table<string, string>? the latest times when it began (clocks.lua)
---@field unmet_top string? the highest rank when it began, until it has come to that (versions.lua)
---@field has_versions boolean? it has given a record with a key and a time of change
---@field pages integer
---@field news integer? how many records it has given
---@field [string] any

---@class tidemill.PolledApi
---@field o table
---@field net table
---@field cursor tidemill.Cursor
---@field api table what the answers have shown; stored
---@field pass tidemill.PagePass?
---@field witnesses tidemill.Witness[]
---@field number integer of the last position that was given
---@field met table notes on this pass that need not be stored
---@field gone table<tidemill.CursorEntry, true> entries whose records have left their page
---@field absences table<tidemill.CursorEntry, integer> how many whole passes have missed each
---@field newest table<string, tidemill.CursorEntry> of each key (versions.lua)
---@field doubted_edits table<tidemill.CursorEntry, string> the versions that were warned of
---@field cleared table<tidemill.CursorEntry, string> the versions that are no other records
---@field is_adopting boolean? the entries are from release 0.4.0
---@field has_key boolean? a record has had the field `key`
---@field is_heard boolean? in this poll
---@field said table<string, true> the doubts that are said only once after a start
---@field has_swept boolean? in this poll
---@field has_checked_room boolean? since the start (sweeps.lua)
---@field must_look_back boolean? the next pass is thorough
---@field needs_hearing boolean? the server may have other data; this object must not go on
---@field may_miss_known boolean? a pass without new records needs no hearing
---@field has_advanced boolean? since the last position
---@field has_caught_up boolean? since the start
---@field new string[] records that are not given yet
---@field new_bytes integer
---@field given_ms number
---@field given_text string? what the position said of the API and the floor
---@field given_witnesses string
---@field package doubted_ms number?
local Polled = {}
Polled.__index = Polled

local PAGE_SIZE_MIN = 10 -- no API limits its pages to less, if it is asked for more
local ROUNDS_PER_CHECK = 30
local SWEEPS_PER_POLL_MAX = 2
local DOUBT_MS = 600000 -- for how long `why` shows one
local RETRY_MS = 60000
local WEAK_KEYS, WEAK_VALUES = { __mode = "k" }, { __mode = "v" }
local EXPIRED = "the API refuses the stored page, so it looks for its last records from the first "
   .. "page on; to save those requests, page by a cursor"

---@param o table
---@param net table
---@param stored table? the position
---@return tidemill.PolledApi
function M.open(o, net, stored)
   local s = setmetatable({
      o = o, net = net, met = {}, said = {}, new = {}, new_bytes = 0,
      gone = setmetatable({}, WEAK_KEYS), doubted_edits = setmetatable({}, WEAK_KEYS),
      cleared = setmetatable({}, WEAK_KEYS), absences = setmetatable({}, WEAK_KEYS),
      newest = setmetatable({}, WEAK_VALUES),
   }, Polled)
   positions.restore(s, stored)
   return s
end

-- --- for the ways of paging ---

--- Say that records may be missed. For a while, `why` says so too.
---@param name string of the count
---@param text string
---@param count integer?
function Polled:doubt(name, text, count)
   self.net.warn(name, text, count)
   self.net.notice(text)
   self.doubted_ms = self.net.now()
end

--- Say a doubt that holds for the whole list, once after each start.
---@param name string
---@param text string
function Polled:doubt_once(name, text)
   if not self.said[text] then self:doubt(name, text) end
   self.said[text] = true
end

--- Say that the pages have shifted.
---@param why string
function Polled:doubt_pages(why)
   self:doubt("shifted_pages", why .. ", so records may be missed or come twice; page by a cursor")
end

---@param page tidemill.PageAnswer
---@return boolean
function Polled:may_be_full(page)
   if page.has_more ~= nil then return page.has_more end
   return #page.records >= math.max(self.api.largest, self:least_size())
end

--- Whether a page may have a rest that nothing leads to.
---@param page tidemill.PageAnswer
---@return boolean
function Polled:may_be_cut(page)
   local can_link = self.api.has_links or self.o.next or self.o.next_header
   return not page.next and (page.has_more or not can_link and self:may_be_full(page))
end

---@return integer size below which a page is not full
function Polled:least_size() return math.min(answers.asked_size(self.o.url) or 0, PAGE_SIZE_MIN) end

--- The cursor values of a page. A record without one gets that of the next record.
---@param page tidemill.PageAnswer
---@return string[]
function Polled:values_of(page)
   local values, name = {}, self.o.cursor
   for i = #page.records, 1, -1 do
      values[i] = json_text.scalar(page.records[i], name) or values[i + 1] or self.net.fail(
         ("the page's last record has no %q; check cursor and records"):format(name))
   end
   return values
end

--- Read a page without taking its records. Empty pages are passed.
---@param request tidemill.PageRequest
---@return tidemill.CursorItem[]? items matched; nil if the server refuses the request
---@return tidemill.PageAnswer|string page_or_refusal
function Polled:look(request)
   local page, refusal = answers.try(self.o, self.net, request, answers.find)
   if not page then return nil, tostring(refusal) end
   local items = self:way().items(self, page, request) or {}
   for _, item in ipairs(items) do item.may_be_twin = nil end
   self.cursor:match(items)
   return items, page
end

--- Iterate over the records of the pages after one, a page at a time.
---@param page tidemill.PageAnswer
---@param count integer it ends after that many records
---@return fun(): tidemill.CursorItem[]?
function Polled:look_ahead(page, count)
   local request = self.pass.request ---@type tidemill.PageRequest?
   return function()
      request = count > 0 and request and self:request_after(page, request) or nil
      if not request then return nil end
      local items, answer = self:look(request)
      if not (items and items[1]) then return nil end
      page = answer --[[@as tidemill.PageAnswer]]
      count = count - #items
      return items
   end
end

--- The next request of a walk that takes no records.
---@param page tidemill.PageAnswer
---@param request tidemill.PageRequest that got the page
---@return tidemill.PageRequest?
function Polled:request_after(page, request)
   if page.has_more == false then return nil end
   local has_value = self.o.cursor and self.o.parameter and page.records[1]
   if page.next or not has_value or self.api.has_links then return page.next end
   local values = self:values_of(page)
   local value = self:is_by_value() and by_value.value_after(self, values, request.value)
      or values[#values]
   return value ~= request.value and self.api.bound ~= "lower" and { value = value } or nil
end

--- Whether the list has always named a next page. Such a feed only grows at its end.
---@return boolean
function Polled:is_feed()
   local api = self.api
   return api.order ~= "falling" and (api.is_feed or api.has_links and not api.has_end) or false
end

-- --- a pass ---

---@return boolean
function Polled:is_by_value() return self.o.cursor ~= nil and not self.api.is_opaque end

--- Whether the next page is asked for by the last record's id, if that has no order.
---@return boolean
function Polled:goes_by_id() return self.o.cursor ~= nil and self.o.parameter ~= nil end

---@return table way
function Polled:way() return self:is_by_value() and by_value or by_page end

--- Begin a pass. If it replaces another one, it inherits what that has found out.
---@param is_thorough boolean?
---@param is_sweep boolean?
function Polled:begin(is_thorough, is_sweep)
   local c, now, last = self.cursor, self.net.now(), self.pass or {}
   local is_due = c:is_due(now)
   self.pass = {
      request = {}, is_whole = false, began_ms = now, pages = 0, empty = 0, small = 0,
      is_due = is_due, is_first = not c.entries[1] and not c.floor,
      is_thorough = is_thorough or is_due or self.must_look_back, is_sweep = is_sweep,
      is_confirmed = last.is_confirmed or self.is_heard, is_heard = last.is_heard or self.is_heard,
      backlog_ms = last.backlog_ms, has_met_new = last.has_met_new,
   }
   self.met, self.must_look_back = {}, false
   self:way().begin(self, self.pass)
   reunion.begin(self, self.pass)
end

--- A hearing has let the source go on. That holds for all passes of this poll.
function Polled:trust()
   self.is_heard = true
   if not self.pass then self:begin(true) end
   self.pass.is_confirmed, self.pass.is_heard, self.given_text = true, true, nil
end

--- The values have turned out to be names, not numbers.
---@package
function Polled:make_opaque()
   local c = self.cursor
   c:finish()
   c:unrank()
   self.api.is_opaque, self.api.order = true, self.api.order == "falling" and "falling" or nil
   self:begin(true)
end

--- Take a pass back to where it could begin.
---@package
---@return boolean can_go_back
function Polled:go_back()
   local pass, c = assert(self.pass), self.cursor
   local way, is_rising = self:way(), self.api.order == "rising"
   if way == by_page and by_page.seek(self, pass) then
      self.net.warn("expired_pages", EXPIRED)
      c:finish()
      pass.previous = nil
      return true
   end
   if pass.pages == 0 or c.ceiling and not is_rising and way == by_page then return false end
   if is_rising then c:finish() end
   local last = pass.last
   way.begin(self, pass)
   pass.tie, pass.trail, pass.last = nil, nil, c.ceiling and last or nil
   pass.previous, pass.is_rereading = nil, not is_rising
   return true
end

--- The server refuses a token or an id. It may have expired.
---@package
---@param refusal string
function Polled:recover(refusal)
   local pass, now = assert(self.pass), self.net.now()
   if pass.recovered_ms and now - pass.recovered_ms < RETRY_MS then error(refusal, 0) end
   local has_place = self:is_by_value() and self.o.parameter and self.api.order == "rising"
   if pass.trail and not has_place then
      seams.search(self, pass)
   elseif not self:go_back() then
      error(refusal, 0)
   end
   pass.recovered_ms = now
end

--- Go on at a page that the pass may have read before.
---@param request tidemill.PageRequest
function Polled:jump(request)
   self.pass.request, self.pass.is_rereading, self.met.landmark = request, true, nil
end

--- Notice pages that lead in a circle. One page is remembered, for twice as long each time.
---@param request tidemill.PageRequest?
function Polled:check_circle(request)
   local met, page = self.met, request and (request.page or request.value)
   if page and page == met.landmark and self:way() == by_page then
      self.pass = nil
      self.net.fail("the pages link in a circle; check the options that name the next page")
   end
   met.pages = (met.pages or 0) + 1
   if met.pages >= 2 * (met.landmark_number or 0) then
      met.landmark, met.landmark_number = page, met.pages
   end
end

---@package
---@param item tidemill.CursorItem matched
---@param now number
---@return boolean is_new
function Polled:take_record(item, now)
   if item.entry then states.check_known(self, item) else repeats.check(self, item) end
   local is_new = self.cursor:take(item, now)
   versions.note(self, item, is_new)
   if not is_new then return false end
   self.new[#self.new + 1], self.new_bytes = item.text, self.new_bytes + #item.text
   return true
end

--- Take the records of a page that was matched.
---@package
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@return integer news
function Polled:take(page, items)
   local pass, c, now, news = assert(self.pass), self.cursor, self.net.now(), 0
   if #items > cursor.ENTRIES_MAX and not items[1].place then
      self.net.fail(("the last page has more than %d records; ask for smaller pages")
         :format(cursor.ENTRIES_MAX))
   end
   local is_forgotten = self:way().forgotten(self, pass, items, page)
   for i, item in ipairs(items) do
      if item.entry and not item.entry.is_met then pass.has_met_known = true end
      if not is_forgotten(i) and self:take_record(item, now) then news = news + 1 end
   end
   assert(c:shed(items, seams.size_of(pass)))
   repeats.shed(self, seams.size_of(pass))
   pass.has_met_new, self.api.given = pass.has_met_new or news > 0, self.api.given + news
   reunion.note(self, items)
   if pass.has_met_new and (self.api.order ~= "falling" or pass.is_first) then
      reunion.keep(self, pass)
   end
   return news
end

--- An answer that has always been one object is a status page. It counts also if it is the same.
---@package
---@param page tidemill.PageAnswer
---@param news integer
function Polled:repeat_status(page, news)
   local o = self.o
   self.api.is_list = self.api.is_list or not page.is_one_object or page.next ~= nil
   if self.api.is_list or news > 0 or o.reads_each_status == nil then return end
   if o.reads_each_status then return table.insert(self.new, page.records[1]) end
   self.net.warn("repeated_answers", "an answer that is the same as the last gives no record; to "
      .. "get each answer, write repeats = true, or else repeats = false")
end

---@package
---@param page tidemill.PageAnswer
function Polled:note_links(page)
   if page.next and not self.api.has_links then self.api.has_links, self.doubted_ms = true, nil end
   if page.advice then self:doubt("missed_pages", page.advice) end
end

--- Learn from a page.
---@package
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[] matched
---@return boolean is_accepted else the pass has changed its course
function Polled:accepts(page, items)
   local verdict = self:way().check(self, self.pass, page, items)
   if verdict == "opaque" then self:make_opaque() end
   if verdict == "anew" then self:begin(true) end
   return verdict == "take" and not backlogs.postpone(self, items)
end

--- Whether the changed records of a page show that they must be told apart in another way.
---@package
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[] matched
---@return boolean
function Polled:has_misread(page, items)
   return shared_ids.find(self, page, items) or clocks.find(self, items)
end

--- Ask for a page, and find out what is known of its records.
---@package
---@return tidemill.PageAnswer? page nil if the pass has changed its course
---@return tidemill.CursorItem[]? items
function Polled:fetch()
   local o, net, pass, way = self.o, self.net, assert(self.pass), self:way()
   local page, refusal = answers.try(o, net, pass.request)
   if not page and not (pass.request.page or pass.request.value) then error(refusal, 0) end
   if not page then return self:recover(tostring(refusal)) end
   self:note_links(page)
   local items = way.items(self, page, pass.request)
   if not items then return self:make_opaque() end
   if seams.pass_over(self, pass, page, items) then return nil end
   local warning, renamed
   items, warning, renamed = self.cursor:examine(items, pass, function()
      net.pause(cursor.LOOK_MS)
      page = answers.ask(o, net, pass.request)
      return assert(way.items(self, page, pass.request), "the cursor has changed its form")
   end)
   if warning then net.warn("restless_fields", warning) end
   if renamed then seams.replace_versions(self, pass, renamed) end
   if self:has_misread(page, items) then return nil end
   self.needs_hearing = reunion.see(self, pass, items)
   if self.needs_hearing then return nil end
   self.api.largest = math.max(self.api.largest, #items)
   if self:accepts(page, items) then return page, items end
end

--- Remember a page, so that the next one can be compared with it.
---@package
---@param items tidemill.CursorItem[]
function Polled:note_previous(items)
   local pass, last = assert(self.pass), items[#items]
   if not last then
      self.api.has_empty_end = self.api.has_empty_end or self.api.given > 0
      return
   end
   pass.previous = { request = pass.request, count = #items, last = last.version,
      digest = cursor.digest_page(items, #items) }
   if not next(pass.request) then pass.opening = pass.opening or pass.previous end
end

--- Go on after a page whose records were taken.
---@package
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@param news integer
function Polled:advance(page, items, news)
   local pass = assert(self.pass)
   pass.pages, pass.news, self.has_advanced = pass.pages + 1, (pass.news or 0) + news, true
   local request = self:way().next(self, pass, page, items)
   if news > 0 then pass.is_rereading = nil end
   self:note_previous(items)
   self:check_circle(request)
   request = rests.choose(self, request, page, items, news)
   if request then
      pass.request, pass.request_ms = request, self.net.now()
      pass.is_linked = pass.is_linked or request.page ~= nil
      return
   end
   if not page.next and items[1] then
      self.api[self.api.has_links and "has_end" or "was_one_page"] = true
   end
   self:finish()
end

--- Read one page.
---@package
function Polled:step()
   local page, all = self:fetch()
   if not page or not all then return end
   local pass = assert(self.pass)
   local items, hidden = seams.check(self, pass, page, all)
   if not items then return end
   if hidden and hidden[1] then self:take(answers.leading_to(pass.request), hidden) end
   if self.o.key and items[1] and not self.has_key then
      self.has_key = items[1].has_key
      self.net.expect("key", mill.json.decode(items[1].text))
   end
   local news = self:take(page, items)
   self:repeat_status(page, news)
   if all[1] then seams.note(self, pass, page, all, news) end
   self:advance(page, all, news)
end

---@package
function Polled:finish()
   local pass, c = assert(self.pass), self.cursor
   self.needs_hearing = reunion.is_waiting(pass) and (pass.has_met_new or not self.may_miss_known)
   if self.needs_hearing then return end
   reunion.keep(self, pass)
   self:way().finish(self, pass)
   repeats.finish(self)
   versions.finish(self, pass)
   self.pass, self.is_adopting = nil, false
   if not c:finish(pass.is_whole and pass.began_ms or nil) then
      backlogs.warn_of_forgetting(self, pass)
   end
end

--- Read pages to the end of a pass. What was read before a failure is kept.
---@package
---@param give function
function Polled:run(give)
   while self.pass and not self.needs_hearing do
      backlogs.await(self, give)
      local ok, failure = pcall(self.step, self)
      if self.pass and self.has_advanced then self.net.pause(0) end
      positions.store(self, give, not ok or not self.pass)
      if not ok then error(failure, 0) end
   end
end

--- Read until the source has caught up, or needs a hearing.
---@param give function
---@param round integer from 1 at each start
function Polled:catch_up(give, round)
   local function read(...)
      if self.needs_hearing then return end
      self:begin(...)
      self:run(give)
   end
   local is_fresh = self.pass and self.pass.is_heard and self.pass.pages == 0
   self.has_swept = false
   self:run(give)
   if not is_fresh then read(round % ROUNDS_PER_CHECK == 1) end
   if self.must_look_back then read() end
   for _ = 1, SWEEPS_PER_POLL_MAX do
      if sweeps.is_due(self, round == 1) then read(true, true) end
   end
   if self.needs_hearing then return end
   sweeps.take_census(self, round)
   positions.store(self, give, true)
   self.has_caught_up, self.is_heard = true, false
   if self.net.now() - (self.doubted_ms or 0) >= DOUBT_MS then self.net.notice(nil) end
end

return M
