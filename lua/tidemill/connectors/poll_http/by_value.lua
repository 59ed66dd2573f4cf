--- The passes through an API whose cursor is a number or a time. A record's rank is its value.
---
--- Nothing says in advance whether `parameter` means "after" or "from", or even "before", nor in
--- which order the records come. `api` has what the answers have shown.
local answers = require "tidemill.connectors.poll_http.answers"
local digest = require "tidemill.connectors.lua.digest"
local json_text = require "tidemill.connectors.lua.json_text"
local scale = require "tidemill.connectors.poll_http.scale"
local versions = require "tidemill.connectors.poll_http.versions"
local witnesses = require "tidemill.connectors.lua.witnesses"

local M = {}

local CLOCK_ERROR_MS = 60000
local RISES_TO_TRUST = 3
local REREAD_SHARE = 5 -- at most one record in five of a page
local USUAL_SIZE_MIN, USUAL_SIZE_STEP = 10, 5 -- of the pages of an API
local TIES_OF_FULL_PAGE = 5 -- fewer say nothing about a parameter whose direction is unknown

--- A record with a time in the future must not lift the floor above the present.
---@param s tidemill.PolledApi
---@return fun(entry: tidemill.CursorEntry): boolean
local function is_past(s)
   local now, may_be_time = s.net.now(), not s.o.cursor:lower():find("id$")
   return function(entry)
      if not (may_be_time and entry.place) then return true end
      local ms, error_ms = scale.time(entry.place)
      return not ms or ms <= now + error_ms + CLOCK_ERROR_MS
   end
end

--- Whether the cursor is a time, and shows that no record can appear among those of a page.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
---@param now number
---@return boolean
function M.is_old(s, items, now)
   for _, item in ipairs { items[1], items[#items] } do
      local ms, error_ms = scale.time(item.place)
      if not ms or not s.cursor:is_ripe(ms + error_ms, now) then return false end
   end
   return true
end

--- A list with the newest first is read whole until it is known whether its page is full.
---@param s tidemill.PolledApi
---@return boolean
local function asks_for_newer(s)
   local bound = s.api.bound
   return s.o.parameter ~= nil and bound ~= "upper" and not (bound and s.api.first_page)
end

--- How many of the newest records each pass reads again. One alone may be the same in other data,
--- but they must leave room on the page for new records.
---@param api table
---@return integer
local function count_reread(api)
   local least = api.largest > 2 and 2 or 1
   return math.max(math.min(math.floor(api.largest / REREAD_SHARE), witnesses.COUNT), least)
end

--- The newest records are always asked for again: others may yet get their value.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
function M.begin(s, pass)
   local c, api = s.cursor, s.api
   local from = c.floor
   if api.order and not pass.is_thorough and #c.entries >= api.largest then
      from = c:find(count_reread(api), is_past(s))
   end
   pass.from, pass.is_whole, pass.request = from and from.rank, from == c.floor, {}
   if from and asks_for_newer(s) then
      local is_done = api.is_inclusive and from.rank == scale.rank(from.place)
      pass.request.value = is_done and scale.step(from.place, 1) or from.place
   end
   pass.sent = pass.request.value
   versions.begin(s, pass, is_past(s))
end

---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@return tidemill.CursorItem[]? items nil if a value cannot be compared
function M.items(s, page)
   local o, items = s.o, {}
   local values = s:values_of(page)
   for i, text in ipairs(page.records) do
      local value, key = values[i], o.key and json_text.field(text, o.key)
      local salt = json_text.scalar(text, o.cursor) or ""
      local is_version = not key or scale.time(value) and not digest.is_of_creation(o.cursor)
      items[i] = {
         text = text, rank = scale.rank(value), place = value, salt = salt, has_key = key ~= nil,
         id = (key or json_text.field(text, "id") or "") .. " " .. salt,
         is_fixed = not is_version or scale.is_id(o.cursor),
      }
      if not items[i].rank then return nil end
   end
   return items
end

---@param api table
---@param order string
local function note_order(api, order)
   api.order = (api.order or order) == order and order or "mixed"
end

--- Learn the order from a page, and from the end of the one before it. That end is only a guess,
--- because a record may have come in between.
---@param api table
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[]
local function learn_order(api, pass, items)
   local ranks = {}
   for i, item in ipairs(items) do ranks[i] = item.rank end
   local is_one_value = #items > 0 and ranks[1] == ranks[#ranks]
   local is_guess = not api.order and is_one_value and pass.last ~= nil
   if is_guess then table.insert(ranks, 1, pass.last) end
   local rises, falls = scale.count_steps(ranks)
   if rises + falls == 0 then return end
   if api.is_guess then api.order, api.bound, api.rises = nil, nil, 0 end
   api.is_guess = is_guess or nil
   if rises > 0 then note_order(api, "rising") end
   if falls > 0 then note_order(api, "falling") end
   api.rises = math.min((api.rises or 0) + rises, RISES_TO_TRUST)
end

--- In a list with the newest first, the parameter may select newer records, or the next page. It
--- is tried with a value below the first record's, which only the former gets again.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
local function learn_bound(s, items)
   local lowest = items[#items]
   if s.api.order ~= "falling" or s.api.bound or not s.o.parameter or not lowest then return end
   local value = items[1].rank > lowest.rank and lowest.place or scale.step(lowest.place, -1)
   if not value then return end
   local bound, rank = "upper", scale.rank(value)
   for _, item in ipairs(M.items(s, answers.find(s.o, s.net, { value = value })) or {}) do
      if item.rank > rank then bound = "lower" end
   end
   s.api.bound = bound
end

--- Check that the API obeys the parameter.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[]
---@return tidemill.CursorItem? stray a record that was not asked for
local function find_stray(s, pass, items)
   local sent, is_upper, stray = pass.sent and scale.rank(pass.sent), s.api.bound == "upper", nil
   for _, item in ipairs(sent and items or {}) do
      if item.rank == sent then
         s.api.is_inclusive = true
      elseif (item.rank > sent) == is_upper then
         stray = stray or item
      end
   end
   return (s.api.order or #items >= TIES_OF_FULL_PAGE) and stray or nil
end

--- A page had only one value, and we have asked for later ones. If there are some and the page
--- still lacks them, it is full.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@return boolean is_done false if that page has changed, and must be read again
local function check_tie(s, pass)
   local tie, o = assert(pass.tie), s.o
   local items = M.items(s, answers.ask(o, s.net, { value = tie.sent })) or {}
   local rank, is_upper = scale.rank(tie.value), s.api.bound == "upper"
   for _, item in ipairs(items) do
      if item.rank ~= rank and (item.rank < rank) == is_upper then return false end
   end
   if #items < s.api.largest then return true end
   if s.api.stuck_at ~= tie.value then
      s.api.stuck_at = tie.value
      s:doubt("stuck_pages", ("a full page of %d records has the one %s %s, and names no next "
         .. "page, so others with that value are out of reach; ask for larger pages")
         :format(#items, o.cursor, tie.value))
   end
   return true
end

--- Whether the values may be mere names: the API may list what follows a record, in another order.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
---@param stray tidemill.CursorItem?
---@return boolean
local function is_opaque(s, items, stray)
   local api = s.api
   if not (scale.is_id(s.o.cursor) and s.o.parameter) or api.has_links then return false end
   if api.order == "mixed" then return true end
   for _, item in ipairs(items) do
      if item.entry then return false end
   end
   return stray ~= nil and not api.has_strays
end

---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@param stray tidemill.CursorItem?
local function warn_of_disorder(s, pass, page, items, stray)
   local may_be_cut = s:may_be_cut(page)
   if not (stray or s.api.order == "mixed" and may_be_cut and items[1]) then return end
   local text = ("with %s=%s, the page goes from %s to %s, so records may be missed; check "
      .. "parameter, and the API's order"):format(s.o.parameter, pass.sent or "",
      items[1].place, items[#items].place)
   if not s.o.parameter then
      text = ("the list is not in the order of %s, so records may be missed; ask for that order "
         .. "in the url"):format(s.o.cursor)
   end
   if may_be_cut then return s:doubt("unordered_pages", text) end
   s.net.warn("unordered_pages", text)
end

--- Whether all records of a page are new to the job, but too old to change in their second.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[]
---@return boolean
local function is_backlog(s, pass, items)
   for _, item in ipairs(items) do
      if item.entry then return false end
   end
   return items[1] ~= nil and M.is_old(s, items, pass.began_ms)
end

--- Learn from a page, before its records are taken.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@return "take"|"again"|"opaque" verdict "again": pass.request has changed
function M.check(s, pass, page, items)
   learn_order(s.api, pass, items)
   learn_bound(s, items)
   local stray, tie = find_stray(s, pass, items), pass.tie
   if is_opaque(s, items, stray) then return "opaque" end
   s.api.has_strays = s.api.has_strays or stray ~= nil
   warn_of_disorder(s, pass, page, items, stray)
   local has_passed_tie = tie and not stray and items[1] and items[1].rank ~= scale.rank(tie.value)
   if has_passed_tie and not check_tie(s, pass) then
      pass.tie, pass.request, pass.sent = nil, { value = tie.sent }, tie.sent
      return "again"
   end
   pass.tie, pass.is_in_backlog = nil, pass.is_due and is_backlog(s, pass, items)
   return "take"
end

--- Whether a record that is not remembered was given, and then forgotten.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[]
---@return fun(i: integer): boolean
function M.forgotten(s, pass, items)
   local floor, ceiling = s.cursor.floor, s.cursor.ceiling
   local order = ceiling and pass.last and s.api.order
   return function(i)
      local rank = items[i].rank
      if floor and rank <= floor.rank then return true end
      if not (ceiling and order) or rank > ceiling.rank then return false end
      if items[i].entry or items[i].is_hidden then return false end
      return order == "falling" and rank > pass.last or order == "rising" and rank < pass.last
   end
end

--- A pass that was resumed no longer knows where records were, so one more pass must confirm it.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@return boolean
local function needs_confirming(s, pass)
   return pass.pages > 1 and not s.met.pages and pass.has_followed and not s.api.was_shifted
end

--- A record that moves while links are followed may shift another one to a page that was read.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[]
local function notice_moves(s, pass, items)
   if not pass.is_whole or s.cursor.ceiling or not s.api.has_links then return end
   pass.has_followed = pass.has_followed or pass.request.page ~= nil
   if needs_confirming(s, pass) then pass.is_shifted = true end
   for _, item in ipairs(items) do
      local key = versions.key_of(item)
      if key ~= "" and pass.has_followed and (s.met[key] or item.rank) ~= item.rank then
         pass.is_shifted = true
      end
      s.met[key] = item.rank
   end
end

--- The value that gets the rest of a page's last value, and what follows it.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[]
---@return string? value nil if it would get the same page
local function value_for_rest(s, pass, items)
   local last, border = items[#items], nil
   for i = #items, 1, -1 do
      if items[i].rank ~= last.rank then border = border or items[i] end
   end
   if s.api.is_inclusive or scale.is_id(s.o.cursor) then border = last end
   local sent, is_upper = pass.sent and scale.rank(pass.sent), s.api.bound == "upper"
   if not border or border.rank == sent then return nil end
   return (not sent or (border.rank < sent) == is_upper) and border.place or nil
end

--- Like value_for_rest, for a walk that takes no records.
---@param s tidemill.PolledApi
---@param values string[] of a page
---@param sent string?
---@return string? value nil if it is the page's last
function M.value_after(s, values, sent)
   local last = values[#values]
   if s.api.is_inclusive or scale.is_id(s.o.cursor) or values[1] == last then return nil end
   local value = scale.step(last, s.api.bound == "upper" and 1 or -1)
   return value ~= sent and value or nil
end

--- Whether a page has several records, and all have the same value.
---@param items tidemill.CursorItem[]
---@return boolean
local function has_one_value(items)
   for _, item in ipairs(items) do
      if item.rank ~= items[1].rank then return false end
   end
   return items[2] ~= nil
end

--- Go on after the last value of a page.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@return string? value
local function value_after_tie(s, pass, page, items)
   local last = items[#items]
   local value, is_upper = last.place, s.api.bound == "upper"
   local sent = pass.sent and scale.rank(pass.sent)
   if sent and last.rank ~= sent and (last.rank > sent) == is_upper then return nil end
   local is_full = s:may_be_full(page)
   if last.rank == sent then value = is_full and scale.step(value, is_upper and -1 or 1) or nil end
   if is_full and has_one_value(items) then pass.tie = { sent = pass.sent, value = last.place } end
   return value
end

--- A record's id without its cursor, or else its version.
---@param item tidemill.CursorItem
---@return string?
local function name_of(item)
   return versions.key_of(item) ~= "" and digest.of(versions.key_of(item)) or item.version
end

--- Whether a page says that it is full, or has a usual limit.
---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@return boolean
local function is_at_limit(s, page)
   local size = #page.records
   return page.has_more or size == answers.asked_size(s.o.url)
      or size >= USUAL_SIZE_MIN and size % USUAL_SIZE_STEP == 0
end

--- Remember a page that may be full. If its size is not a usual limit, only a new record can tell:
--- it makes the page longer, or pushes the last record out.
---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
local function note_cut(s, page, items)
   local size, api = #items, s.api
   if is_at_limit(s, page) then
      api.was_cut = true
   elseif size > (api.first_page and api.first_page.size or 0) then
      api.first_page = { size = size, last = name_of(items[size]) }
   end
end

--- Find out whether the page that note_cut has remembered was full.
---@param api table
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[]
local function check_first_page(api, pass, items)
   local page = api.first_page
   if api.has_links or api.order and api.bound ~= "lower" then api.first_page = nil end
   if not api.first_page or pass.sent then return end
   for _, item in ipairs(#items == page.size and items or {}) do
      if name_of(item) == page.last then return end
   end
   api.was_cut, api.first_page = api.was_cut or #items == page.size or nil, nil
end

--- A list with the newest first, whose parameter selects newer records, needs links to be read.
--- A pass that looks for late records must also reach those that are known.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
local function check_reach(s, pass, page, items)
   local may_miss = not pass.has_met_known or pass.is_due and is_at_limit(s, page)
   if may_miss and s:may_be_cut(page) then note_cut(s, page, items) end
   local was_cut = s.api.was_cut and not s.api.has_links
   s.api.was_cut = nil
   if not was_cut then return end
   s:doubt("missed_pages", "the newest records come first, and the API names no next page, so "
      .. "older ones are out of reach if the page is full; set next, ask for ascending order in "
      .. "the url, or use the parameter that selects older records")
end

--- Whether to prefer the parameter to a link. A link may be an offset, which skips a record when
--- another one moves; the parameter skips records if they are not in order. So links are for the
--- pass that checks what was read.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@return boolean
local function prefers_value(s, pass)
   return s.o.parameter ~= nil and s.api.order == "rising" and s.api.rises >= RISES_TO_TRUST
      and not s.api.has_strays
      and (not pass.is_due or pass.is_in_backlog or s.api.was_shifted == true)
end

--- Go on by the parameter.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@return tidemill.PageRequest?
local function next_by_value(s, pass, page, items)
   local api, c, last = s.api, s.cursor, items[#items]
   if api.order == "falling" and api.bound == "lower" then
      return check_reach(s, pass, page, items)
   end
   local value = value_for_rest(s, pass, items) or value_after_tie(s, pass, page, items)
   if value and api.order == "rising" and c.ceiling and c.ceiling.rank < last.rank then
      c:raise(c.ceiling)
   end
   pass.sent = value
   return value and { value = value }
end

---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@return boolean
local function goes_on_by_value(s, pass, page, items)
   if page.next then return prefers_value(s, pass) and value_for_rest(s, pass, items) ~= nil end
   return s.o.parameter ~= nil and page.has_more ~= false and (page.has_more or not s.api.has_links)
end

--- The request after a page whose records were taken.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@return tidemill.PageRequest?
function M.next(s, pass, page, items)
   notice_moves(s, pass, items)
   check_first_page(s.api, pass, items)
   if not items[1] then return page.next end
   pass.last = items[#items].rank
   if not s.api.order and items[2] and s:may_be_cut(page) then note_cut(s, page, items) end
   local is_at_known = s.api.order == "falling" and pass.from and pass.last <= pass.from
   if is_at_known and not (s.api.was_cut and s.api.bound == "lower" and not page.next) then
      return nil
   end
   if not goes_on_by_value(s, pass, page, items) then return page.next end
   return next_by_value(s, pass, page, items)
end

---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
function M.finish(s, pass)
   if pass.is_due then s.api.was_shifted = pass.is_shifted end
   if pass.is_whole and pass.is_thorough and s.api.order and not pass.is_shifted then
      s.cursor:settle(pass.began_ms, count_reread(s.api), is_past(s))
   end
end

return M
