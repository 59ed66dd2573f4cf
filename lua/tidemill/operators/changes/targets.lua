--- Decides how an output gets changing rows. shown.lua says what an output tells of its target.
local current = require "tidemill.operators.changes.current"
local editions = require "tidemill.api.editions"
local history = require "tidemill.operators.changes.history"
local inference = require "tidemill.operators.changes.inference"
local key_parts = require "tidemill.api.key_parts"
local shown = require "tidemill.operators.changes.shown"
local step_names = require "tidemill.api.step_names"
local target_keys = require "tidemill.api.outputs.target_keys"
local timing = require "tidemill.api.timing"

local M = {}

--- How many parts each key has that a node makes; nil if that is not known.
---@param node table
---@return integer?
local function count_parts(node)
   if node.kind ~= "key_by" and node.kind ~= "map_to_pair" then return nil end
   local count, is_exact = key_parts.count(node.fn)
   return is_exact and count and count > 1 and count or nil
end

---@param k any
---@return any
local function own_key(k) return k end

--- Sessions with one start can differ in their ends. If a target knows a window by only one bound,
--- they must claim one key, or the deletion of the first could follow the upsert of the second.
---@param target table
---@param input table
local function settle_window(target, input)
   local bound, window = target.by_window, timing.window_of(input)
   target.by_window = input.windowed and bound and true or false
   if type(bound) ~= "string" or not input.windowed or window and window.kind ~= "session" then
      return
   end
   local key_of = target.key_of
   target.key_of = function(k, v, bounds) return { key_of(k, v, bounds), bounds[bound] } end
   target.by_window, target.computes = false, { bound, target.computes }
   target.name = (target.name or "") .. " of sessions"
end

--- What an output tells of its target, completed for its stream.
---@param node table an output
---@param input table the node whose rows it gets
---@return table target
local function find_target(node, input)
   local count = input.keyed and count_parts(inference.find_key_maker(input)) or nil
   local target = node.target_of and node.target_of(input, count) or target_keys.appending()
   if input.keyed then target.key_of = target.key_of or own_key end
   settle_window(target, input)
   return target
end

--- Whether a target stays right with the rows as they come, or has got them so since 0.3.0.
---@param target table
---@param changes table
---@return boolean?
local function takes_versions(target, changes)
   if changes.is_plain and not target.reads_value then
      local may_go_stale = changes.is_mapped and not changes.is_corrected
         and (not target.appends_versions or target.keeps_last)
      return not (may_go_stale and editions.follows("running_refreshes"))
   end
   if not (target.appends_versions and changes.is_released) then return false end
   if target.key_of then return not editions.follows("running_withdraws") end
   return changes.never_go and not changes.dropped_by
end

--- A record without a key cannot be withdrawn from its target.
---@param node table an output
---@param changes table
---@param is_quiet boolean? in the first edition
local function refuse_records(node, changes, is_quiet)
   local may_go = not changes.never_go or changes.dropped_by
   if not may_go and editions.silences("withdrawn_records") then return end
   local text = ("%s: %s gives rows that change, and a record without a key cannot show that it is "
      .. "withdrawn, so each new version is one more row; %s, or write updates() or changes() "
      .. "before it"):format(step_names.of(node), changes.from, node.way_to_key or "keep the pairs")
   if may_go then editions.refuse("withdrawn_records", text) end
   if not is_quiet then inference.note(node.input.job, "%s", text) end
end

---@param node table an output that gets no withdrawals, though its target keeps rows
---@param changes table
local function warn_of_stale_rows(node, changes)
   inference.note(node.input.job, "%s: when %s drops the new version of a row, nothing is sent, so "
      .. "the key keeps its old message; write latest() straight after %s to have it deleted, or "
      .. "updates() to keep this", step_names.of(node), changes.dropped_by, changes.from)
end

--- Whether 0.3.0 left rows in a target that are now deleted, and its key can be traced.
---@param target table
---@param changes table
---@return boolean?
local function could_keep_history(target, changes)
   local is_traced = target.key_reads ~= nil or target.key_of == own_key
   return changes.is_released and not target.appends_versions and is_traced
end

--- Let an output of changing rows read a stage that gives upserts and deletions, if it needs one.
--- The output keeps its `target_rows`, by which a test can fold its rows into a table.
---@param node table a new output
function M.inherit(node)
   local input = node.input
   local changes = input.changes
   if not changes or node.shows_versions then return end
   local target = find_target(node, input)
   node.target_rows = target
   if target.key_of then current.note(node, input) end
   if takes_versions(target, changes) then
      if target.keeps_last and changes.dropped_by then warn_of_stale_rows(node, changes) end
      return
   end
   if not input.keyed and not target.key_of then
      return refuse_records(node, changes, target.appends_versions and changes.is_released)
   end
   local base = "rows of " .. node.kind
   node.input = shown.add({ node = input, job = input.job }, node.kind, base, target).node
   node.input.title, node.input.deletes_first = step_names.of(node), true
   if could_keep_history(target, changes) then node.input.review = history.review_target end
end

return M
