--- What job:poll_http stores, and when: its cursor, what the answers have shown, and its pass.
local cursor = require "tidemill.connectors.lua.cursor"
local digest = require "tidemill.connectors.lua.digest"
local mill = require("tidemill.connectors.lua.shipped").mill
local reunion = require "tidemill.connectors.poll_http.reunion"
local scale = require "tidemill.connectors.poll_http.scale"

local M = {}

local GIVE_MS = 1000
local WITNESSES_MS = 60000 -- how often a position is stored only for its witnesses

--- Release 0.4.0 stored the page to ask for, and the digests of the records of the last page.
---@param s tidemill.PolledApi
---@param old table
local function adopt(s, old)
   local c, value = s.cursor, s.o.cursor and old.page
   local rank = value and scale.rank(value)
   if old.page then c.floor = { rank = "", place = old.page } end
   if rank then -- the floor is just below the value
      c.floor.rank = rank:sub(1, -2) .. string.char(rank:byte(-1) - 1) .. "~"
      s.api.order = "rising"
   end
   s.api.is_opaque, s.is_adopting = value and not rank, true
   local mark = { rank = rank or value and "" or cursor.NO_RANK, place = rank and value }
   for _, hex in ipairs(old.seen) do c:adopt(hex, s.o.key ~= nil, mark, s.net.now()) end
end

---@param o table
---@param position table?
---@return boolean
function M.fits(o, position)
   if not position or position.paging == o.paging then return true end
   local has_place = position.api and (position.api.has_links or position.cursor.floor)
   return not (position.page or position.pass or has_place)
end

---@param o table
---@return string
function M.server_of(o) return digest.of(o.url:match("^[^?#]*")) end

---@param s tidemill.PolledApi
---@return string
local function summarize(s)
   local c, api = s.cursor, s.api
   local is_settled = true
   for _, entry in ipairs(c.entries) do is_settled = is_settled and c:is_settled(entry) end
   return mill.json.encode { c.floor and c.floor.place or "", is_settled, s.pass ~= nil,
      api.order or "", api.tip or "", api.stuck_at or "", api.is_list or false, api.head ~= nil,
      api.census and api.census.request or false, api.first_page ~= nil, api.edits or "",
      #c.entries, mill.pick(api, "left", "has_said_edits", "emptied_rank") }
end

--- An old version of a record is known only by its text, which another query may change.
---@param s tidemill.PolledApi
local function warn_of_old_versions(s)
   for _, entry in ipairs(s.cursor.entries) do
      if cursor.is_superseded(entry) then
         return s.net.warn("repeated_records", "the query has changed, so old versions of the last "
            .. "records come again if that changes their text")
      end
   end
end

--- Fit a position to the script, which may have changed.
---@param s tidemill.PolledApi
---@param position table
local function convert(s, position)
   if position.seen then adopt(s, position) end
   if not position.api then return end
   if position.paging ~= s.o.paging then
      s.cursor:unrank()
      s.api = { largest = 0, given = #s.cursor.entries, is_list = s.api.is_list }
   end
   if position.cursor.shape ~= s.cursor.shape then warn_of_old_versions(s) end
end

---@param s tidemill.PolledApi
---@param position table?
function M.restore(s, position)
   local o = s.o
   if not M.fits(o, position) then
      s.net.fail("the stored page belongs to another url or kind of cursor; undo that change, "
         .. "or read from the start with --reread poll_http")
   end
   position = position or {}
   s.api = position.api or { largest = 0, given = 0, is_counted = not position.seen }
   s.cursor = cursor.open(position.cursor, o.overlap, digest.of(o.url:match("%?.*") or ""))
   s.pass, s.witnesses, s.number = position.pass, position.witnesses or {}, position.number or 0
   convert(s, position)
   s.given_text, s.given_witnesses = position.api and summarize(s), mill.json.encode(s.witnesses)
   s.given_ms = s.net.now()
end

--- The position may be far larger than a page, so pages are collected.
---@param s tidemill.PolledApi
---@param is_needed boolean
---@param now number
---@return boolean
local function should_store(s, is_needed, now)
   if s.needs_hearing or reunion.holds_back(s.pass, s.new_bytes) then return false end
   local is_worthwhile = s.new[1] and s.new_bytes >= #s.cursor.entries * 2 * digest.SIZE
   return is_needed or is_worthwhile or now - s.given_ms >= GIVE_MS
end

--- Give the new records, and the position.
---@param s tidemill.PolledApi
---@param give function
---@param is_needed boolean
function M.store(s, give, is_needed)
   local now = s.net.now()
   if not should_store(s, is_needed, now) then return end
   local text, witnesses = summarize(s), mill.json.encode(s.witnesses)
   local has_changed = s.new[1] or text ~= s.given_text or s.pass and s.has_advanced
   local is_stale = witnesses ~= s.given_witnesses and now - s.given_ms >= WITNESSES_MS
   if not (has_changed or is_stale) then return end
   s.number = s.number + 1
   give(s.new, {
      number = s.number, paging = s.o.paging, cursor = s.cursor:save(), api = s.api,
      pass = s.pass, witnesses = s.witnesses, server = M.server_of(s.o),
   })
   s.new, s.new_bytes, s.given_ms, s.given_text = {}, 0, now, text
   s.has_advanced, s.given_witnesses = false, witnesses
end

return M
