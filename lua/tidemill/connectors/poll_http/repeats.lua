--- Warns when a record comes again, and the script has not asked for that.
---
--- A stale answer from a cache or a replica looks like a change, and so does the next fresh one.
--- Both bring back texts that have just left the list. So the position keeps the digests of the
--- last ones: `api.leaving` those of this pass, and `api.left` those of earlier passes.
local cursor = require "tidemill.connectors.lua.cursor"
local digest = require "tidemill.connectors.lua.digest"

local M = {}

local LEFT_MIN, LEFT_MAX = 16, 500

-- --- texts that have left ---

---@param digests string?
---@param count integer
---@return string? digests the last ones
local function cut(digests, count) return digests and digests:sub(-count * digest.SIZE) end

---@param s tidemill.PolledApi
---@param entry tidemill.CursorEntry
function M.note_left(s, entry)
   s.api.leaving = cut((s.api.leaving or "") .. entry.version, LEFT_MAX)
end

--- Forget records that have left the list.
---@param s tidemill.PolledApi
---@param is_kept fun(entry: tidemill.CursorEntry): boolean?
function M.drop(s, is_kept)
   s.cursor:filter(function(entry) return is_kept(entry) or M.note_left(s, entry) end)
end

--- Cut both lists to the room that the cursor leaves in the position. An entry has two digests.
---@param s tidemill.PolledApi
---@param bytes integer that are needed for something else
function M.shed(s, bytes)
   local room = cursor.ENTRIES_MAX - #s.cursor.entries - math.ceil(bytes / (2 * digest.SIZE))
   local api, count = s.api, math.max(room, LEFT_MIN)
   api.left, api.leaving = cut(api.left, count), cut(api.leaving, count)
end

--- A pass has ended.
---@param s tidemill.PolledApi
function M.finish(s)
   local api = s.api
   if not api.leaving then return end
   api.left, api.leaving = cut((api.left or "") .. api.leaving, LEFT_MAX), nil
   M.shed(s, 0)
end

--- Whether the text of an item has left the list before this pass. It then counts as listed again.
---@param s tidemill.PolledApi
---@param item tidemill.CursorItem matched
---@return boolean
function M.take_back(s, item)
   local left = s.api.left
   if not (left and left:find(item.version, 1, true)) then return false end
   s.api.left = left:gsub(("."):rep(digest.SIZE), { [item.version] = "" })
   return true
end

-- --- warnings ---

---@param s tidemill.PolledApi
---@param item tidemill.CursorItem whose text has returned
---@return string warning
local function explain_return(s, item)
   local text = "a record has returned to the list, and comes again; an answer may have been "
      .. "stale. If you want each change that the answers show, write repeats = false"
   if item.changed_at and s.api.edits == "move" then
      return text .. (". To get each version once, write cursor = %q, and start with --reread "
         .. "poll_http"):format(item.change_field)
   end
   if s.o.key then return text end
   return text .. ". To get each record once, without its changes, "
      .. (item.id and 'write key = "id"' or "set key")
end

--- Without a key, a changed record is a new one. Say so if it has an id, and seems only edited.
---@param s tidemill.PolledApi
---@param item tidemill.CursorItem
---@return string? warning
local function explain_edit(s, item)
   local o, api = s.o, s.api
   if o.key or not item.earlier then return nil end
   local has_versions = api.edits == "move" or api.has_shared_ids or s:is_feed()
   if o.cursor then has_versions = not digest.is_of_creation(o.cursor) end
   if has_versions or item.id:find("^ ") then return nil end
   return 'a record has changed, and comes again. To get each record once, write key = "id". If '
      .. "you want the changes, write repeats = false"
end

--- Call this before the cursor takes a new record.
---@param s tidemill.PolledApi
---@param item tidemill.CursorItem matched
function M.check(s, item)
   if not s.api.is_list then return end
   local warning = M.take_back(s, item) and explain_return(s, item) or explain_edit(s, item)
   if warning and s.o.repeats == nil then s.net.warn("repeated_records", warning) end
   if item.earlier and not item.keeps_earlier then M.note_left(s, item.earlier) end
end

return M
