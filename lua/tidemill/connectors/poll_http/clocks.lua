--- Finds a time of change whose name does not tell that, such as `ts` or `last_seen`. If a list is
--- in the order of a time, and a known id comes with a later one than any before, then that record
--- was not just edited. It has moved to the newest end, or its id names a device.
---
--- `api.clocks` has the latest rank of each time by which a page was sorted. `api.moves_by` names
--- the one that has turned out to be a time of change.
local json_text = require "tidemill.connectors.lua.json_text"
local places = require "tidemill.connectors.poll_http.places"
local scale = require "tidemill.connectors.poll_http.scale"
local sorted_keys = require("tidemill.values.collections").sorted_keys

local M = {}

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

---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
---@return boolean
local function lacks_change_time(s, items)
   return places.has_names(s, items) and not (s.o.cursor or items[1].changed_at)
end

--- Note the latest value of a time, if the list is sorted by it.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
---@param name string
---@return boolean has_moved a known id has a later time than any record had before the pass
local function follow(s, items, name)
   local clocks, ranks, has_moved = s.api.clocks, ranks_of(items, name), false
   local rises, falls = scale.count_steps(ranks)
   local is_sorted, latest = rises * falls == 0, (s.pass.clocks or {})[name] or "~"
   if not (clocks[name] or is_sorted and rises + falls >= STEPS_TO_TRUST) then return false end
   for i, rank in ipairs(ranks) do
      local old = places.namesake_of(items[i])
      if old and not old.is_met and rank > latest then has_moved = is_sorted end
      if rank >= (clocks[name] or "") then clocks[name] = rank end
   end
   return has_moved
end

--- Learn from a page, before its records are taken.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[] matched
---@return boolean is_found then the page must be read again, since its records have other versions
function M.find(s, items)
   if s.api.moves_by or not lacks_change_time(s, items) then return false end
   local members = json_text.members(items[1].text)
   s.api.clocks = s.api.clocks or {}
   for _, name in ipairs(sorted_keys(members)) do
      if scale.time(json_text.plain(members[name]) or "") and follow(s, items, name) then
         s.api.moves_by = name
         return true
      end
   end
   return false
end

--- A pass begins.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
function M.begin(s, pass)
   pass.clocks = {}
   for name, rank in pairs(s.api.clocks or {}) do pass.clocks[name] = rank end
end

return M
