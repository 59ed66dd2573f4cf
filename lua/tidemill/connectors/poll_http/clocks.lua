--- Finds a time of change whose name does not tell that, such as `ts` or `last_seen`. If a list is
--- in the order of a time, and a known id comes with a later one than any before, then that record
--- was not just edited. It has moved to the newest end, or its id names a device.
local json_text = require "tidemill.connectors.lua.json_text"
local places = require "tidemill.connectors.poll_http.places"
local scale = require "tidemill.connectors.poll_http.scale"

local M = {}

--- It is stored in `api.clock`. Once it is known to be a time of change, `api.moves_by` names it.
---@class tidemill.ListClock
---@field name string of the field
---@field latest string the highest rank that it has had

local STEPS_TO_TRUST = 3

---@param items tidemill.CursorItem[]
---@param name string
---@return string[] ranks
local function ranks_of(items, name)
   local ranks = {}
   for i, item in ipairs(items) do
      ranks[i] = scale.rank(json_text.scalar(item.text, name) or "") or ""
   end
   return ranks
end

--- The time by which a page is sorted.
---@param items tidemill.CursorItem[]
---@return tidemill.ListClock?
local function find_clock(items)
   local found
   for name, json in pairs(json_text.members(items[1].text)) do
      if scale.time(json_text.plain(json) or "") and name <= (found or name) then
         local rises, falls = scale.count_steps(ranks_of(items, name))
         if rises * falls == 0 and rises + falls >= STEPS_TO_TRUST then found = name end
      end
   end
   return found and { name = found, latest = "" }
end

---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
---@return boolean
local function lacks_change_time(s, items)
   return places.has_names(s, items) and not (s.o.cursor or items[1].changed_at)
end

--- Learn from a page, before its records are taken. `pass.latest` is from before the pass.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[] matched
---@return boolean is_found then the page must be read again, since its records have other versions
function M.find(s, pass, items)
   local clock = lacks_change_time(s, items) and (s.api.clock or find_clock(items))
   if not clock or s.api.moves_by then return false end
   s.api.clock = clock
   for i, rank in ipairs(ranks_of(items, clock.name)) do
      local old = places.namesake_of(items[i])
      if old and not old.is_met and rank > (pass.latest or "~") then s.api.moves_by = clock.name end
      if rank > clock.latest then clock.latest = rank end
   end
   return s.api.moves_by ~= nil
end

return M
