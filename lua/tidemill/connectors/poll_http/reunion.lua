--- Whether a pass meets the records that the position remembers. Until it has, its new records are
--- held back: the server may have other data now. A pass that does not meet them asks for a hearing
--- (hearing.lua). A pass that does takes its newest records as witnesses.
local digest = require "tidemill.connectors.lua.digest"
local json_text = require "tidemill.connectors.lua.json_text"
local scale = require "tidemill.connectors.poll_http.scale"
local witnesses = require "tidemill.connectors.lua.witnesses"

local M = {}

local HELD_PAGES_MAX, HELD_BYTES_MAX = 100, 16 * 1024 * 1024
local NONE = {}

--- By what a record is found again.
---@param s tidemill.PolledApi
---@param item tidemill.CursorItem|tidemill.CursorEntry
---@return string?
function M.name_of(s, item)
   if s.api.has_shared_ids or item.digest == digest.UNKNOWN then return item.version end
   return item.digest
end

--- By what a record is found after its cursor has changed.
---@param o table
---@param item tidemill.CursorItem
---@return string?
function M.key_of(o, item)
   local value = json_text.field(item.text, o.key or "id")
   return value and digest.of(value)
end

--- The rank of a record's time of creation, or else of its id.
---@param text string
---@return string?
function M.birth_of(text)
   local members, chosen = json_text.members(text), nil
   for name, json in pairs(members) do
      local is_time = digest.is_of_creation(name) and scale.time(json_text.plain(json) or "")
      if is_time and name <= (chosen or name) then chosen = name end
   end
   local json = members[chosen or "id"]
   return json and scale.rank(json_text.plain(json) or "")
end

---@param s tidemill.PolledApi
---@param item tidemill.CursorItem
---@return tidemill.Witness
function M.witness_of(s, item)
   local o = s.o
   local own = { id = true, [o.cursor or ""] = true, [o.key or ""] = true }
   local witness = witnesses.make(item.text, M.name_of(s, item), own)
   witness.key, witness.value = M.key_of(o, item), o.cursor and item.salt or item.changed_at
   witness.birth = M.birth_of(item.text)
   return witness
end

--- Whether a record has only the cursor value or the shared id of a witness, and another text.
---@param s tidemill.PolledApi
---@param witness tidemill.Witness
---@param item tidemill.CursorItem
---@return boolean
local function is_guess(s, witness, item)
   if not (s.api.has_shared_ids or (item.id or ""):find("^ ")) then return false end
   return (witnesses.compare(witness, item.text, s.api.fickle or NONE) or "same") ~= "same"
end

--- A witness may be from before its id turned out to be shared. A feed may list only the last
--- version of a record.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
---@param found table<integer, tidemill.CursorItem>
---@param guesses table<integer, tidemill.CursorItem>
local function find_by_keys(s, items, found, guesses)
   for _, item in ipairs(s.api.has_shared_ids and items or NONE) do
      local key = M.key_of(s.o, item)
      for i, witness in ipairs(key and s.witnesses or NONE) do
         if witness.key == key and not is_guess(s, witness, item) then found[i] = item end
         if witness.key == key and s:is_feed() then guesses[i] = item end
      end
   end
end

--- Find the records of the witnesses on a page.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[] matched
---@param found table<integer, tidemill.CursorItem> gets them, by the index of their witness
---@param guesses table<integer, tidemill.CursorItem> gets those that may be another version
function M.find(s, items, found, guesses)
   local may_move = s.o.cursor and s.o.cursor ~= (s.o.key or "id")
   find_by_keys(s, items, found, guesses)
   for _, item in ipairs(items) do
      local place, key = M.name_of(s, item), may_move and M.key_of(s.o, item)
      for i, witness in ipairs(s.witnesses) do
         if witness.place == place and is_guess(s, witness, item) then
            guesses[i] = item
         elseif witness.place == place or key and witness.key == key and not found[i] then
            found[i] = item
         end
      end
   end
end

--- A list of one page, whose records have no key, is read whole whatever it has.
---@param s tidemill.PolledApi
---@return boolean
function M.can_skip(s)
   local has_place = s.o.cursor or s.o.key or s.api.has_links
   return has_place and s.api.is_list and s.witnesses[1] ~= nil or false
end

--- A pass that begins after the last record cannot meet one, so it is not held back.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
function M.begin(s, pass)
   pass.is_confirmed = pass.is_confirmed or not M.can_skip(s)
   if pass.is_confirmed or pass.is_at_tip then return end
   for _, entry in ipairs(s.cursor.entries) do
      if entry.rank > (pass.from or "") then pass.expects_known = true end
   end
end

--- Whether a witness differs in a field that no hearing has seen change.
---@param s tidemill.PolledApi
---@param found table<integer, tidemill.CursorItem> as from M.find
---@return boolean
function M.has_new_change(s, found)
   for i, item in pairs(found) do
      local finding = witnesses.compare(s.witnesses[i], item.text, s.api.fickle or NONE)
      if finding == "changed" or finding == "other" then return true end
   end
   return false
end

--- Compare a page with what the position remembers.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
---@param items tidemill.CursorItem[] matched
---@return boolean needs_hearing
function M.see(s, pass, items)
   if pass.is_heard or not M.can_skip(s) then return false end
   local found = {}
   M.find(s, items, found, {})
   if M.has_new_change(s, found) then return true end
   pass.is_confirmed = pass.is_confirmed or next(found) ~= nil
   for _, item in ipairs(items) do
      local entry = item.entry -- one that this pass has met may be of the other data itself
      if entry and not entry.is_met and entry.version == item.version then
         pass.is_confirmed = true
      end
   end
   return false
end

--- Whether a pass should have met known records by its end, and has not so far.
---@param pass tidemill.PagePass
---@return boolean
function M.is_waiting(pass) return pass.expects_known == true and not pass.is_confirmed end

---@param pass tidemill.PagePass?
---@param bytes integer of the new records
---@return boolean
function M.holds_back(pass, bytes)
   return pass ~= nil and M.is_waiting(pass) and pass.pages < HELD_PAGES_MAX
      and bytes < HELD_BYTES_MAX
end

--- If the newest come first, they are on the first pages. The pass stores them, since it may be
--- resumed far from there.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[]
local function note_head(s, items)
   local head = s.pass.head or {}
   for i = 1, math.min(#items, 2 * witnesses.COUNT - #head) do
      table.insert(head, 1, M.witness_of(s, items[i]))
   end
   s.pass.head = head
end

--- Note the newest records of a pass so far. The very first records become the old witnesses.
---@param s tidemill.PolledApi
---@param items tidemill.CursorItem[] of a page
function M.note(s, items)
   if s.api.order == "falling" then return note_head(s, items) end
   local newest, count = s.met.newest or {}, witnesses.COUNT
   s.met.newest = newest
   for i, item in ipairs(items) do
      if not s.witnesses[count] and s.pass.is_confirmed then
         witnesses.add(s.witnesses, M.witness_of(s, item))
      elseif i > #items - count then
         newest[#newest + 1] = item
         if newest[count + 1] then table.remove(newest, 1) end
      end
   end
end

--- Make the noted records witnesses, if the pass is known to read the same data.
---@param s tidemill.PolledApi
---@param pass tidemill.PagePass
function M.keep(s, pass)
   if not pass.is_confirmed then return end
   for _, witness in ipairs(pass.head or NONE) do witnesses.add(s.witnesses, witness, true) end
   for _, item in ipairs(s.met.newest or NONE) do
      witnesses.add(s.witnesses, M.witness_of(s, item), s.api.order == "falling")
   end
end

return M
