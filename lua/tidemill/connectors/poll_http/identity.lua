--- How records are told apart in a list whose places are opaque (by_page.lua). edits.lua then
--- decides on those that have changed.
local json_text = require "tidemill.connectors.lua.json_text"
local mill = require("tidemill.connectors.lua.shipped").mill
local scale = require "tidemill.connectors.poll_http.scale"

local M = {}

local STEPS_TO_TRUST = 3 -- fewer against the order may be late records
local ORDERS = { order = true, orderby = true, orderfield = true, ordering = true } -- parameters

--- The time of change by which a url asks for the order, as in sort=-updated_at.
---@param url string
---@return string? name in lower case
local function asked_order(url)
   for name, value in url:gmatch("[?&]([^=&]*)=([^&]*)") do
      name = mill.url.decode(name):lower():gsub("%A", "")
      local first = mill.url.decode(value):lower():match("^[^,]*")
      for word in first:gmatch("[%w_]+") do
         if (name:find("^sort") or ORDERS[name]) and scale.is_of_change(word) then return word end
      end
   end
   return nil
end

--- The name of the field that tells when a record was last changed. One with "chang" in its name,
--- or with a longer name, often tells that only of a part. Without such a name, it is the
--- one that clocks.lua has found.
---@param s tidemill.PolledApi
---@param text string
---@return string?
local function find_change_time(s, text)
   local asked, found, best = asked_order(s.o.url), s.api.moves_by, nil
   for name, json in pairs(json_text.members(text)) do
      local class = name:lower() == asked and 0 or name:lower():find("chang") and 2 or 1
      local place = ("%d%04d%s"):format(class, #name, name)
      if scale.is_of_change(name) and scale.time(json_text.plain(json) or "")
         and place <= (best or place) then
         found, best = name, place
      end
   end
   return found
end

--- Whether different records have the same id. Then it names something else, such as a device.
---@param records string[]
---@param name string of the field
---@return boolean
local function has_shared_id(records, name)
   local texts = {}
   for _, text in ipairs(records) do
      local id = json_text.field(text, name)
      if id and (texts[id] or text) ~= text then return true end
      texts[id or ""] = text
   end
   return false
end

--- Whether a page is not in the order of its times of change. Then a changed record does not move.
---@param records string[]
---@param name string
---@return boolean
local function is_edited_in_place(records, name)
   local ranks = {}
   for _, text in ipairs(records) do
      ranks[#ranks + 1] = scale.rank(json_text.scalar(text, name) or "")
   end
   local rises, falls = scale.count_steps(ranks)
   return math.min(rises, falls) >= STEPS_TO_TRUST
end

---@param s tidemill.PolledApi
---@param records string[] of a page
---@param changed_at string? the field with their times of change
local function learn_habits(s, records, changed_at)
   local api = s.api
   if not api.has_shared_ids and has_shared_id(records, s.o.key or "id") then
      api.has_shared_ids = true
   end
   if not changed_at or api.edits == "stay" then return end
   if is_edited_in_place(records, changed_at) then api.edits = "stay" end
   if not api.edits and asked_order(s.o.url) then api.edits = "move" end
end

--- Whether the list may keep all versions of a record, as a feed that never ends does.
---@param api table
---@return boolean?
function M.keeps_versions(api)
   return api.has_shared_ids or api.has_links and not (api.has_end or api.was_one_page)
end

--- Whether a record has a time, at any depth. Without one, the same text may well occur again. A
--- number may also be a size or a telephone number, so it needs the name of a time.
---@param text string
---@return boolean
function M.has_time(text)
   for _, pattern in ipairs { '"([^"]*)"%s*:%s*"([^"]*)"', '"([^"]*)"%s*:%s*([%d.]+)' } do
      for name, value in text:gmatch(pattern) do
         local may_be_time = not tonumber(value) or scale.is_of_time(name)
         if may_be_time and scale.time(value) then return true end
      end
   end
   return false
end

--- How the records of a page are told apart. A record that has changed can be a new version if the
--- list may be in the order of change, or keep all versions. Without a key it is one on the page
--- that is polled.
---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@param request tidemill.PageRequest
---@return table rules changed_at, has_versions, keeps_versions and is_polled
local function rules_of(s, page, request)
   if s.o.cursor then return {} end
   local api, changed_at = s.api, find_change_time(s, page.records[1] or "")
   local is_polled = not page.next
   learn_habits(s, page.records, changed_at)
   if api.order == "falling" then is_polled = not request.page end
   local keeps_versions = M.keeps_versions(api)
   return {
      changed_at = not s.is_adopting and changed_at or nil, is_polled = is_polled,
      has_versions = keeps_versions or changed_at ~= nil and api.edits ~= "stay",
      keeps_versions = keeps_versions,
   }
end

---@param s tidemill.PolledApi
---@param rules table
---@param text string
---@param value string of the cursor, or ""
---@return tidemill.CursorItem item without a rank and a place
local function item_of(s, rules, text, value)
   local key = s.o.key and json_text.field(text, s.o.key)
   local name = key or not s.api.has_shared_ids and json_text.field(text, "id")
   local item = { text = text, salt = value, has_key = key ~= nil }
   item.is_plain = rules.is_polled and not key
   if name then
      item.id = name .. " " .. value
      item.changed_at = rules.changed_at and json_text.scalar(text, rules.changed_at)
      item.change_field = rules.changed_at
      item.keeps_earlier = rules.keeps_versions
      item.may_be_twin = s.api.has_shared_ids and s.api.order ~= "falling"
      item.is_fixed = not (rules.has_versions or item.is_plain)
   elseif s.o.cursor then
      item.id = " " .. value
   else
      item.may_be_twin = s.api.order ~= "falling"
   end
   return item
end

---@param s tidemill.PolledApi
---@param page tidemill.PageAnswer
---@param request tidemill.PageRequest
---@return tidemill.CursorItem[]
function M.items(s, page, request)
   local items, rules = {}, rules_of(s, page, request)
   local values = s.o.cursor and s:values_of(page) or {}
   for i, text in ipairs(page.records) do
      items[i] = item_of(s, rules, text, values[i] or "")
      items[i].place = s.api.order == "falling" and "" or s:goes_by_id() and values[i]
         or page.next and page.next.page
   end
   return items
end

return M
