--- Warns when a record comes again, and the script has not asked for that.
---
--- A stale answer from a cache or a replica looks like a change, and so does the next fresh one.
--- Both bring back texts that the cursor has just dropped. So the position keeps the digests of the
--- last ones: `api.dropping` those of this pass, and `api.dropped` those of earlier passes.
local cursor = require "tidemill.connectors.lua.cursor"
local digest = require "tidemill.connectors.lua.digest"
local identity = require "tidemill.connectors.poll_http.identity"

local M = {}

local DROPPED_MAX, DROPPED_MAX_IF_FULL = 500, 16

-- --- dropped texts ---

--- Add to a list of digests, and cut it to the room that the cursor leaves in the position.
---@param s tidemill.PolledApi
---@param digests string?
---@param more string
---@return string
local function append(s, digests, more)
   local is_full = #s.cursor.entries > cursor.ENTRIES_BETWEEN_PASSES
   local count = is_full and DROPPED_MAX_IF_FULL or DROPPED_MAX
   return ((digests or "") .. more):sub(-count * digest.SIZE)
end

---@param s tidemill.PolledApi
---@param entry tidemill.CursorEntry whose text is new if it returns
local function note_dropped(s, entry) s.api.dropping = append(s, s.api.dropping, entry.version) end

--- Cut both lists, after the cursor has grown.
---@param s tidemill.PolledApi
function M.shed(s)
   local api = s.api
   api.dropped = api.dropped and append(s, api.dropped, "")
   api.dropping = api.dropping and append(s, api.dropping, "")
end

--- Forget records that have left the list.
---@param s tidemill.PolledApi
---@param is_kept fun(entry: tidemill.CursorEntry): boolean?
function M.drop(s, is_kept)
   s.cursor:filter(function(entry) return is_kept(entry) or note_dropped(s, entry) end)
end

--- A pass has ended.
---@param s tidemill.PolledApi
function M.finish(s)
   local api = s.api
   if api.dropping then api.dropped, api.dropping = append(s, api.dropped, api.dropping), nil end
end

-- --- warnings ---

--- The line that gives each record once, unless the script has a key.
---@param s tidemill.PolledApi
---@param item tidemill.CursorItem
---@return string
local function advise(s, item)
   local once = item.id and 'write key = "id"' or "set key to the field that identifies it"
   return (s.o.key and "" or "To get each record once, " .. once .. ". ")
      .. "If you want the changes, write repeats = false"
end

---@param s tidemill.PolledApi
---@param item tidemill.CursorItem whose text was dropped
---@return string? warning
local function explain_return(s, item)
   if item.changed_at then
      return ("an answer was stale, so a version of a record comes twice. To pass over such "
         .. "answers, write cursor = %q, and start with --reread poll_http")
         :format(identity.find_change_time(s, item.text))
   end
   if s.o.repeats ~= nil then return nil end
   return "a record has returned to the list, and comes again; an answer may have been stale. "
      .. advise(s, item)
end

--- Without a key, a changed record is a new one. Say so if it has an id, and seems only edited.
---@param s tidemill.PolledApi
---@param item tidemill.CursorItem
---@return string? warning
local function explain_edit(s, item)
   local o, api = s.o, s.api
   if o.key or o.repeats ~= nil or not item.earlier then return nil end
   local has_versions = api.edits == "move" or api.has_shared_ids or s:is_feed()
   if o.cursor then has_versions = not digest.is_of_creation(o.cursor) end
   if has_versions or item.id:find("^ ") then return nil end
   return "a record has changed, and comes again. " .. advise(s, item)
end

--- Call this before the cursor takes a new record.
---@param s tidemill.PolledApi
---@param item tidemill.CursorItem matched
function M.check(s, item)
   if not s.api.is_list then return end
   local has_returned = (s.api.dropped or ""):find(item.version, 1, true)
   local warning = has_returned and explain_return(s, item) or explain_edit(s, item)
   if warning then s.net.warn("repeated_records", warning) end
   if item.earlier and not item.keeps_earlier then note_dropped(s, item.earlier) end
end

return M
