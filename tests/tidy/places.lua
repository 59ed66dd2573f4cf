--- Where a file is: in a layer of the core, or in a room.
local M = {}

--- The layers of engine/, each of which may include itself and those before it.
M.LAYERS = {
   "base",
   "pipeline/data", "pipeline/format", "pipeline/state", "pipeline/flow", "pipeline/client",
   "pipeline/output", "pipeline/source", "pipeline/script", "pipeline/receive", "pipeline/stage",
   "job/start", "job/past", "job/epoch",
   "cluster",
   "runtime/control", "runtime/backup", "runtime/run",
   "change/reload", "change/fork", "change/sync",
   "observe/inspect", "observe/web",
   "command",
}

M.RANK = {}
for rank, layer in ipairs(M.LAYERS) do M.RANK[layer] = rank end

local ROOM_KINDS = { connectors = true, formats = true, operators = true }

--- A path without the part that says which half it is of.
function M.inner(path)
   return path:match("^tests/engine/(.*)") or path:match("^engine/(.*)")
      or path:match("^lua/tidemill/(.*)") or path:match("^tests/(.*)")
      or path:match("^docs/reference/(.*)") or path
end

--- "pipeline/flow" for engine/pipeline/flow/top.c, and for the include "pipeline/flow/top.h".
function M.layer_of(path)
   local inner = M.inner(path)
   local one, two = inner:match("^(%w+)/"), inner:match("^(%w+/%w+)/")
   return M.RANK[one] and one or M.RANK[two] and two or nil
end

--- "connectors/x" for each path of that room.
function M.room_of(path)
   local kind, name = M.inner(path):match("^(%w+)/([%w_]+)")
   return ROOM_KINDS[kind] and kind .. "/" .. name or nil
end

--- Whether a text is about a room that was deleted from this tree (tests/e2e/absent.py).
function M.is_of_absent_room(tree, text)
   for room, word in (tree.files["tests/rooms/deletable"] or ""):gmatch("(%S+) +(%S+)[^\n]*") do
      if not M.rooms(tree)[room] and text:lower():find(word, 1, true) then return true end
   end
   return false
end

function M.lacks_a_room(tree)
   return M.is_of_absent_room(tree, tree.files["tests/rooms/deletable"] or "")
end

local function is_declaration(path) return path:find("^lua/tidemill/%w+/[%w_]+/init%.lua$") end

--- The declarations of the rooms, by their paths.
function M.rooms(tree)
   if tree.rooms then return tree.rooms end
   tree.rooms = {}
   for path, text in tree:each(is_declaration) do
      tree.rooms[M.room_of(path)] = assert(loadstring(text, "@" .. path))()
   end
   return tree.rooms
end

return M
