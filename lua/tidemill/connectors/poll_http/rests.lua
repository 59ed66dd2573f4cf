--- Decides when a pass has caught up, although the API names a next page.
local answers = require "tidemill.connectors.poll_http.answers"

local M = {}

local EMPTY_PAGES_MAX = answers.EMPTY_PAGES_MAX
local SMALL_PAGES_MAX, SMALL_PAGES_OF_NEW_FEED = 3, 10

--- Whether to rest after an empty page that names a next one.
---@param s tidemill.PolledApi
---@param may_rest boolean
---@return boolean
local function rests_when_empty(s, may_rest)
   local api = s.api
   if may_rest and api.is_feed and not api.has_end then return true end
   if s.pass.empty < EMPTY_PAGES_MAX then return false end
   api.is_feed, api.has_end = true, nil
   s.net.warn("empty_pages", ("it rests after %d empty pages, although the API names a next "
      .. "one"):format(EMPTY_PAGES_MAX))
   return true
end

--- Count the empty and the small pages in a row.
---@param s tidemill.PolledApi
---@param count integer of a page's records
---@param news integer
---@return boolean is_small
local function count_page(s, count, news)
   local pass, api = assert(s.pass), s.api
   local is_small = 2 * count < api.largest or count < s:least_size()
   if not is_small and pass.small > 0 and not api.has_end then api.has_holes = true end
   pass.empty = (count == 0 or is_small and pass.is_seeking) and pass.empty + 1 or 0
   pass.small = is_small and pass.small + math.min(news, 1) or 0
   return is_small
end

--- Whether to rest after a page with records, in an API whose small pages have been its last.
---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@param is_small boolean
---@param news integer
---@return boolean
local function rests_after(s, page, is_small, news)
   local pass, api = assert(s.pass), s.api
   if page.next and api.has_end then return false end
   if page.next and not api.is_feed then
      api.is_feed = pass.small >= SMALL_PAGES_OF_NEW_FEED
      return api.is_feed
   end
   if pass.is_thorough then return pass.small >= SMALL_PAGES_MAX end
   return is_small or news == 0 and #page.records < api.largest and not page.next
end

--- Whether the source has caught up, although there is a next page to ask for. A busy API has a few
--- new records for each request, and a feed always names a next page.
---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@param count integer of its records
---@param news integer
---@return boolean
local function is_at_end(s, page, count, news)
   if page.has_more == false then return true end
   local order, is_small = s.api.order, count_page(s, count, news)
   local may_rest = not s.net.once and not s.pass.is_seeking and order ~= "falling"
   may_rest = may_rest and not page.has_more
   if count == 0 then return rests_when_empty(s, may_rest) end
   return may_rest and not s.api.has_holes and order ~= "mixed"
      and rests_after(s, page, is_small, news)
end

--- Whether a page is empty, but for echoes (echoes.lua).
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
---@return boolean
local function lacks_records(s, items)
   return not items[1] or items[#items].is_echo == true and s:is_feed()
end

--- A feed names a next page after its last record. The `tip` is the last of those that was empty.
---@param s tidemill.PolledApi
---@param request tidemill.PageRequest?
---@param page tidemill.PageAnswer
---@param items tidemill.CursorItem[]
---@param news integer
---@return tidemill.PageRequest? request nil if the pass ends
function M.choose(s, request, page, items, news)
   local is_empty = lacks_records(s, items)
   local pass, api = assert(s.pass), s.api
   if news > 0 then api.tip = nil end
   if not request then return nil end
   if is_empty and api.tip and not pass.is_at_tip then
      pass.is_at_tip = true
      return api.tip
   end
   if not is_at_end(s, page, is_empty and 0 or #items, news) then return request end
   if is_empty then api.tip = request end
   return nil
end

return M
