--- Decides how an output gets changing rows. shown.lua says what an output tells of its target.
local inference = require "tidemill.operators.changes.inference"
local shown = require "tidemill.operators.changes.shown"

local M = {}

--- An output that appends shows a withdrawal as a null under the key and the window.
local APPENDING = { by_window = true, appends_versions = true }

--- Let an output of changing rows read a stage that gives upserts and deletions, if it needs one.
---@param node table a new output
function M.inherit(node)
   local input = node.input
   local changes = input.changes
   if not changes or changes.is_plain or node.shows_versions then return end
   local target = node.target_of and node.target_of(input) or APPENDING
   if target.appends_versions and changes.is_released then return end
   if not input.keyed and not target.key_of then
      inference.note(input.job, "%s: %s gives rows that change, and a record without a key cannot "
         .. "show that it is withdrawn, so each new version is one more row; keep the pairs, or "
         .. "write updates() or changes() before it", node.kind, changes.from)
      return
   end
   local base = ("rows of %s%s%s"):format(node.kind, node.target == "" and "" or ":", node.target)
   node.input = shown.add({ node = input, job = input.job }, node.kind, base, target).node
end

return M
