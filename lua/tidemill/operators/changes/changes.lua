--- changes: an event for each changing row that comes, changes or goes
--- (engine/operators/changes/changes.c).
local abi = require "tidemill.abi"
local editions = require "tidemill.api.editions"
local expiry = require "tidemill.operators.changes.expiry"
local groups = require "tidemill.api.stages.groups"
local inference = require "tidemill.operators.changes.inference"
local options = require "tidemill.api.options"
local rows = require "tidemill.operators.changes.rows"
local stages = require "tidemill.api.stages"
local step_names = require "tidemill.api.step_names"
local timing = require "tidemill.api.timing"
local values = require "tidemill.values.values"

local ffi = abi.ffi

local M = {}

---@param stream table
---@param given nil
---@return table node
local function changes(stream, given)
   local input = stream.node
   options.check("changes", {}, given)
   if not input.changes then
      options.fail("changes: %s at %s gives events, which do not change; latest() makes changing "
         .. "rows of pairs", step_names.of(input), input.line)
   end
   inference.need_withdrawals(input)
   local window = timing.window_of(input)
   return {
      reads_changes = true, event = inference.time_of(input), only_frees = true,
      has_open_windows = window and window.emit == "update",
   }
end

--- Add such a stage that gives each new version as it is: updates() of rows that follow the clock.
---@param stream table
---@return table stream
function M.add_versions(stream)
   local input, node = stream.node, changes(stream)
   node.stage, node.kind, node.title, node.gives_versions = "changes", "changes", "updates", true
   node.keyed, node.windowed, node.is_report = input.keyed, input.windowed, true
   return stages.add_node(stream, node)
end

local NO_KEY = "changes: these rows have no key, so after %s, an update may come as a "
   .. "withdrawal and an insert. Keep them as pairs, or put key_by before it, with what identifies "
   .. "a row. If that does not matter, add -- lint: ignore T114"

--- Whether a key that loses one row and gains another in a batch is updated. If rows share keys
--- and keep their ids, those are two rows.
---@param input table
---@return boolean
local function goes_by_key(input)
   local renamed_by = input.changes.renamed_by
   if not input.keyed then
      if renamed_by then inference.note(input.job, NO_KEY, renamed_by) end
      return false
   end
   if renamed_by then return editions.follows("changes_by_key") end
   return not input.changes.shares_keys and editions.follows_in_data("changes_by_key")
end

M.methods = {}

---@param stream table
---@param given nil
---@return table node
function M.methods.changes(stream, given)
   local node = changes(stream, given)
   node.is_report, node.reports_changes, node.is_by_key = true, true, goes_by_key(stream.node)
   inference.doubt_moves(stream.node, "changes", "an update may come as a withdrawal and an "
      .. "insert. For notices, use alert with a hold of a few batches")
   expiry.doubt(stream.node, "changes() at %s reports it")
   return node
end

M.gives_changes, M.passes_keys = true, true

---@param node table
---@return table
function M.describe(node)
   return {
      has_state = true,
      settings = {
         tells_time = not node.key_of, has_open_windows = node.has_open_windows,
         is_by_key = node.is_by_key, reports_rows = not node.key_of,
         warns = node.reports_changes and node.input.keyed and node.input.changes.renamed_by ~= nil,
      },
   }
end

---@param t table compile/lineage.lua
---@param node table
---@param row table
---@return table row
function M.lineage(t, node, row)
   local given = t:any_stage(node, row)
   given.value.key_field = node.reports_changes and row.key or nil -- for compile/list_keys.lua
   return given
end

--- A node with `key_of` leads rows through another stage (passing.lua). With `marks_rows`, its
--- ledgers tell each row from the same one without that, so all rows pass again when it changes.
---@param w table
---@param node table
function M.gather(w, node)
   local key = w.key or "true"
   if node.key_of then
      key = w:fresh("k")
      w:add("local %s = %s(%s)", key, w:constant("key_of" .. node.id, node.key_of),
         w:arguments(node.key_of))
   end
   rows.write(w, node, { key = key, id = rows.ID, in_window = true, time = rows.time_of(w, node),
      own_key = node.marks_rows and "true" })
end

---@param linker table
---@return table made
local function make_readers(linker)
   local value_of, null = linker.runtime.value_of, values.null
   local made = {}
   function made.side(c)
      if c.kind == abi.EMPTY then return nil end
      local v = value_of(c)
      if v == nil then return null end
      return v
   end
   function made.id(g) return ffi.string(g.after.ptr, g.after.len) end
   return made
end

--- The code that reads a value of group g: nil if it is missing, and mill.null for a null.
---@param w table
---@param node table
---@param index integer of its cell, from 0
---@return string
function M.read_side(w, node, index)
   return ("%s(cells[g.first + %d])"):format(w:made("side" .. node.id, node, make_readers, "side"),
      index)
end

local RECORDS = {
   needs_key = true,
   write = function(w, node)
      rows.read_time(w, node)
      w:add("local v = {key = %s, old = %s, new = %s}", node.input.keyed and "k" or "nil",
         M.read_side(w, node, 0), M.read_side(w, node, 1))
      if node.input.windowed then w:add("v.window = {start_ms = g.start_ms, end_ms = g.end_ms}") end
   end,
}

local WRAPPED = {
   write = function(w, node)
      rows.read_time(w, node)
      w:add("local v = %s", M.read_side(w, node, 1))
      w:add("k = {k[1], k[2], %s(g), v == nil}", w:made("id" .. node.id, node, make_readers, "id"))
      w:unmark("v")
   end,
}

local VERSIONS = {
   write = function(w, node)
      rows.read_time(w, node)
      w:add("local v = %s", M.read_side(w, node, 1))
      groups.drop_if(w, "v == nil")
      w:unmark("v")
   end,
}

---@param node table
---@return table
function M.head(node)
   return node.key_of and WRAPPED or node.gives_versions and VERSIONS or RECORDS
end

return M
