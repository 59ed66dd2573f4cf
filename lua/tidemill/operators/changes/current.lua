--- Describes the current rows of an output, for syncs (engine/pipeline/output/sync/sync_notes.h).
local editions = require "tidemill.api.editions"
local inputs = require "tidemill.api.inputs"
local rooms = require "tidemill.api.rooms"
local timing = require "tidemill.api.timing"

local M = {}

--- The nodes before an output, each once, up to those at which `is_end` holds.
---@param output table
---@param is_end fun(node: table): any
---@return table[]
local function nodes_before(output, is_end)
   local list, seen = {}, {}
   local function visit(node)
      if seen[node] then return end
      list[#list + 1], seen[node] = node, true
      for _, input in ipairs(not is_end(node) and inputs.of(node) or {}) do visit(input) end
   end
   visit(output.input)
   return list
end

--- Which rows may leave the job while they stay in the target.
---@param output table
---@param rows table the node whose rows the output shows
---@return "any"|"windows"|nil
local function finals_of(output, rows)
   local changes, shown = rows.changes, output.input ~= rows and output.input
   if changes.has_events or changes.expire_in and (not shown or shown.keeps_forgotten) then
      return "any"
   end
   if changes.for_ms < math.huge then return rows.windowed and "windows" or "any" end
   return changes.closed_in and "any" or nil
end

--- A union has the longest time of its streams, and only the shortest would be safe.
---@param output table
---@param rows table
---@return number
local function open_ms_of(output, rows)
   for _, node in ipairs(nodes_before(output, function(n) return not n.changes and n.window end)) do
      if node.inputs then return 0 end
   end
   return rows.changes.for_ms
end

--- The windows of top_keys are only the last panes of the sliding windows that its rows show.
---@param rows table
---@return number? ms
local function earlier_ms_of(rows)
   local window = timing.window_of(rows)
   return window and window.shown_size and not window.zone and window.shown_size - window.size
      or nil
end

--- A hash of what a ledger would notice, if the output had one.
---@param output table
---@param rows table
---@param hash_of_steps function of compile/ledgers.lua
---@return number
local function form_of(output, rows, hash_of_steps)
   if output.input ~= rows then return 1 end
   local target = output.target_rows
   return hash_of_steps(nodes_before(output, function(node) return node.stage end),
      { target.key_of or false, target.computes or false })
end

--- Whether a step turns changing rows into events, which no snapshot repeats.
---@param node table
---@return boolean
local function makes_events(node)
   return not node.changes and node.input ~= nil and node.input.changes ~= nil
end

---@param rows table
---@return boolean of_snapshots each source begins with all rows of its tables
---@return boolean of_pushed a source cannot get its input again
local function describe_sources(rows)
   local of_snapshots, of_pushed = true, false
   for _, node in ipairs(nodes_before({ input = rows }, function(n) return n.source end)) do
      if node.source and not rooms.can(node.source).takes_snapshots then
         of_snapshots, of_pushed = false, of_pushed or node.is_received or false
      end
      of_snapshots = of_snapshots and not makes_events(node)
   end
   return of_snapshots, of_pushed
end

---@param output table
---@param rows table
---@return boolean
local function only_adds(output, rows)
   local changes = rows.changes
   local keeps_keys = changes.is_plain and not output.target_rows.reads_value
   return keeps_keys and changes.never_go and not (changes.dropped_by or rows.nulls_from) or false
end

---@param output table
---@param rows table
---@return boolean
local function keeps_rows(output, rows)
   local changes = rows.changes
   return not (changes.dropped_by or changes.shares_keys or rows.nulls_from
      or output.target_rows.reads_value)
end

--- Let an output describe its current rows when the job is planned.
---@param output table its `owns_target` is the script's option `owns`
---@param rows table
function M.note(output, rows)
   local syncs = editions.follows_in_data("outputs_sync")
   local owns = ({ [true] = "yes", [false] = "no" })[output.owns_target]
   function output.describe_current(hash_of_steps)
      local finals = finals_of(output, rows)
      local of_snapshots, of_pushed = describe_sources(rows)
      return {
         form = form_of(output, rows, hash_of_steps), syncs = syncs,
         owns = owns or syncs and "if made" or nil,
         finals = finals, open_ms = finals == "windows" and open_ms_of(output, rows) or nil,
         keeps_last = output.target_rows.keeps_last or nil,
         only_adds = only_adds(output, rows), keeps_rows = keeps_rows(output, rows),
         of_snapshots = of_snapshots, of_pushed = of_pushed,
         earlier_ms = finals == "windows" and earlier_ms_of(rows) or nil,
      }
   end
end

return M
