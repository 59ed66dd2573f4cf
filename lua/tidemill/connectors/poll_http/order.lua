--- Finds out whether the oldest or the newest records come first, in a list whose places are opaque
--- (by_page.lua). Ids and times may show that. Else it is where the list grows.
local cursor = require "tidemill.connectors.lua.cursor"
local places = require "tidemill.connectors.poll_http.places"
local scale = require "tidemill.connectors.poll_http.scale"

local M = {}

local HEAD_RECORDS_MAX = 20
local RECORDS_TO_TRUST = 5 -- fewer may be in an order by chance
local RECORDS_TO_TRUST_ANYWHERE = 20 -- a list has many pages, so one may be in an order by chance
local HEAD_PAGES_MAX = 100

--- The newest records come first. If the head was forgotten, passes stop at its old records.
---@param s tidemill.PolledApi
---@param is_sure boolean else a late record at the head may have misled us
local function turn(s, is_sure)
   local c, api = s.cursor, s.api
   local has_forgotten = c.floor or c.ceiling
   c:finish()
   c:unrank()
   if has_forgotten then
      api.census, api.is_counted = nil, nil
      c:filter(function() return false end)
      for _, known in ipairs(api.head) do
         c:add { rank = cursor.NO_RANK, ms = 0, digest = known[1], version = known[2] }
      end
   end
   for _, entry in ipairs(c.entries) do entry.place = "" end
   api.order, api.is_sure = "falling", is_sure
   api.is_by_few_ids = not (is_sure or api.has_shared_ids) or nil
   api.head, api.tip, api.swept_rank = nil, nil, nil
end

--- How far the records that were first have moved down.
---@param head string[][]
---@param items tidemill.CursorItem[]
---@param may_change boolean else a changed record may have moved to the end, and does not count
---@return integer? distance nil if none of them is on the page
local function find_shift(head, items, may_change)
   for i, item in ipairs(items) do
      for j, known in ipairs(head) do
         local has_id = may_change and item.id and item.digest == known[1]
         if item.version == known[2] or has_id then return i - j end
      end
   end
   return nil
end

--- Polled:look, where a refusal is an error.
---@param s tidemill.PolledApi
---@param request tidemill.PageRequest
---@return tidemill.PageAnswer
---@return tidemill.CursorItem[]
local function look(s, request)
   local items, page = s:look(request)
   if not items then error(page, 0) end
   return page --[[@as tidemill.PageAnswer]], items
end

--- Iterate over the records of the first pages, a page at a time.
---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer the head
---@param items tidemill.CursorItem[] its records
---@return fun(): tidemill.CursorItem[]?, integer?
local function first_pages(s, page, items)
   local number = 0
   return function()
      number = number + 1
      if number == 1 then return items, number end
      local request = page.next or s:goes_by_id() and items[1] and { value = items[#items].place }
      if not request or s.api.order == "rising" or number > HEAD_PAGES_MAX then return nil end
      page, items = look(s, request)
      return items, number
   end
end

--- Whether all records that were first are now further down, side by side. A single one of them may
--- be a twin (twins.lua). If most are in their places, the others have only changed.
---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer the head
---@param items tidemill.CursorItem[]
---@return boolean
local function is_head_further_down(s, page, items)
   local head, listed, stayed = {}, "", 0
   for i, known in ipairs(s.api.head) do
      head[i] = known[2]
      if items[i] and items[i].version == known[2] then stayed = stayed + 1 end
   end
   if stayed > math.min(#head, #items) / 2 and not s.api.has_twins then return false end
   for later in first_pages(s, page, items) do
      local versions = {}
      for i, item in ipairs(later) do versions[i] = item.version end
      listed = listed .. table.concat(versions)
      local at = listed:find(table.concat(head), 1, true)
      if at then return at > 1 end
   end
   return false
end

--- Whether new records now precede those that were first.
---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer the head
---@param items tidemill.CursorItem[]
---@return boolean
local function has_grown_in_front(s, page, items)
   if not s.api.head then return false end
   local may_have_twins = not (s.o.cursor or places.has_names(s, items))
   for later, number in first_pages(s, page, items) do
      local shift = find_shift(s.api.head, later, not s:is_feed())
      if shift and (number > 1 or shift > 0) then return true end
      if shift then return may_have_twins and is_head_further_down(s, page, items) end
   end
   return false
end

---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
local function keep_head(s, items)
   local head = {}
   for i = 1, math.min(#items, HEAD_RECORDS_MAX) do
      head[i] = { items[i].digest, items[i].version }
   end
   s.api.head = head
end

---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@return "rising"|"falling"|nil
local function order_of(s, page)
   return scale.guess_order(page.records, not s.api.has_shared_ids and s.o.key)
end

--- A few ids have fallen, but they turn out to name something other than the records.
---@param s tidemill.PolledApi
---@return boolean has_turned
local function turn_back(s)
   local c, api = s.cursor, s.api
   if not (api.is_by_few_ids and api.has_shared_ids) or c.floor or c.ceiling then return false end
   c:abandon()
   c:unrank()
   api.order, api.swept_rank, api.is_by_few_ids = nil, nil, nil
   return true
end

--- The order that the ids or times of a page show. A few falling records do not outweigh a rising
--- order, since a change may have moved an old record to the end.
---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@return "rising"|"falling"|nil
local function guess_order(s, page)
   local guess = order_of(s, page)
   local is_turn = s.api.order == "rising" and guess == "falling"
   if is_turn and #page.records < RECORDS_TO_TRUST then return nil end
   return guess
end

--- Learn the order from the first page.
---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@return boolean has_turned
local function check_head(s, page, items)
   if not items[1] then return false end
   local api, guess = s.api, guess_order(s, page)
   local is_adopted = s.cursor.floor and not api.head
   local falls = guess == "falling"
   if not guess then falls = has_grown_in_front(s, page, items) end
   if not (falls and api.head) then keep_head(s, items) end
   api.order = api.order or guess
   if not api.has_shown_time then api.is_by_time = guess ~= nil end
   api.is_nameless = items[1].id == nil
   if not falls then return false end
   if is_adopted then
      s:doubt("missed_pages", "the newest records come first, and an earlier release waited at the "
         .. "wrong end; those that came meanwhile are read only with --reread poll_http")
   end
   turn(s, guess ~= nil and #items >= RECORDS_TO_TRUST)
   return true
end

--- The first page may show no order because it was short, or has records of one time.
---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
local function look_for_time(s, page)
   if s.api.is_by_time ~= false or #page.records < RECORDS_TO_TRUST_ANYWHERE then return end
   if order_of(s, page) == (s.api.order or "rising") then
      s.api.is_by_time, s.api.has_shown_time = true, true
   end
end

--- Whether the order is open, and a page has a new record after all known ones.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[]
---@return boolean
local function has_grown_behind(s, pass, items)
   return not s.api.order and not pass.is_first and items[1] ~= nil and not items[#items].entry
end

--- Learn from a page, before its records are taken.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@return "take"|"anew" verdict the pass begins again if it has read in the wrong order
function M.check(s, pass, page, items)
   look_for_time(s, page)
   if s.api.order == "falling" then return turn_back(s) and "anew" or "take" end
   local is_news, had_head = has_grown_behind(s, pass, items), s.api.head ~= nil
   if pass.is_at_head then
      if check_head(s, page, items) then return "anew" end
   elseif pass.must_check_head or is_news then
      if check_head(s, look(s, {})) then return "anew" end
   end
   pass.must_check_head, pass.is_at_head = false, pass.is_at_head and not items[1]
   if is_news and had_head then s.api.order = "rising" end
   return "take"
end

return M
