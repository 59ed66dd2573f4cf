--- The sources whose records are the rows of a table, and the sources whose events wait for their
--- first rows (engine/job/epoch/lags.h).
---
--- The node of a table has `is_table`. That of a join of events with rows has `awaited_side`: the
--- input with the rows. Any stage there that gives rows without windows counts as a table, and is
--- passed to its function `when_awaited`, if it has one. A join has `needs_match` if an event
--- without a match gives nothing.
local collections = require "tidemill.values.collections"
local editions = require "tidemill.api.editions"
local graph = require "tidemill.compile.graph"
local inputs = require "tidemill.api.inputs"

local M = {}

---@param side table the input of a join that has the rows
---@return table[] nodes
local function tables_of(side)
   local found = {}
   for _, node in ipairs((inputs.up_to(side))) do
      local is_producer = node.changes and node.stage and not (node.windowed or node.reads_changes)
      if node.is_table or is_producer then found[#found + 1] = node end
   end
   return found
end

--- Sources that would wait for each other cannot: of two joins, the first one decides.
---@param awaits integer[][]
---@param events integer[]
---@param tables integer[]
---@return boolean has_circle
local function add_waits(awaits, events, tables)
   local has_circle = false
   for _, source in ipairs(events) do
      for _, awaited in ipairs(tables) do
         local _, ahead = collections.reached({ awaited }, function(one) return awaits[one] end)
         if not ahead[source] then
            table.insert(awaits[source], awaited)
         else
            has_circle = has_circle or awaited ~= source
         end
      end
   end
   return has_circle
end

local CIRCLE = "%s: its events cannot wait for the first rows of its table, whose source waits for "
   .. "theirs; they may find no match. Read the events and the rows with sources of their own"
local CLUSTER = "%s: in a cluster, an instance's events wait only for its own partitions of the "
   .. "table, so they may find no match while a new cluster reads the table's first rows"
local CLUSTER_CLOCK = "%s: in a cluster, an instance waits only for its own partitions, so after "
   .. "downtime the clock may end a key whose records are not read yet; event_time() before it "
   .. "makes all instances wait"
local CLUSTER_ALERT = "%s: in a cluster, an instance waits only for its own partitions, so the "
   .. "alert may fire on a part of a table's first rows; a `hold` by the clock can outlast them"

---@param plan table
---@param node table a join of events with rows
---@param is_table table<integer, boolean>
---@param awaits integer[][]
local function add_join(plan, node, is_table, awaits)
   local side = node.awaited_side
   for _, one in ipairs(tables_of(node.inputs[side])) do
      if one.when_awaited then one.when_awaited(one) end
   end
   local events = graph.sources_of(plan.source_of, node.inputs[3 - side])
   local doubt = add_waits(awaits, events, M.awaited(plan, node) or {}) and CIRCLE
   for _, source in ipairs(events) do
      for _, awaited in ipairs(awaits[source]) do is_table[awaited] = true end
      if plan.cluster and awaits[source][1] then doubt = doubt or CLUSTER end
   end
   if doubt then table.insert(plan.notes, doubt:format(graph.label(node))) end
end

--- The sources of the rows that a node joins events with.
---@param plan table
---@param node table
---@return integer[]?
function M.awaited(plan, node)
   local side = node.awaited_side
   return side and graph.sources_of(plan.source_of, { inputs = tables_of(node.inputs[side]) })
end

--- Whether a node gives nothing while a table's source has had no record.
---@param plan table
---@param node table
---@param empty integer the table's source
---@return boolean
local function is_stopped(plan, node, empty)
   if not node.needs_match then return false end
   local sources = graph.sources_of(plan.source_of, node.inputs[node.awaited_side])
   return #sources == 1 and sources[1] == empty
end

--- Find a join that is stopped, and keeps all records from an output.
---@param plan table
---@param output table
---@param empty integer
---@return table? join nil: some records come all the same
local function find_stop(plan, output, empty)
   local list, seen, join = { output }, { [output] = true }, nil
   for _, node in ipairs(list) do
      if plan.source_of[node] then return nil end
      local before = node.inputs or { node.input }
      if is_stopped(plan, node, empty) then join, before = node, {} end
      for side, input in ipairs(before) do
         if not seen[input] and side ~= node.awaited_side then
            list[#list + 1], seen[input] = input, true
         end
      end
   end
   return join
end

--- Whether events wait for the first row of a table. It may stay empty, so they do only if that
--- delays no result: a source that is not read also holds the time of all that it flows into.
---@param plan table
---@param awaits integer[][]
---@param source integer of the table
---@return true?
function M.needs_rows(plan, awaits, source)
   local join
   for _, output in ipairs(plan.cluster and {} or plan.outputs) do
      for _, events in ipairs(graph.sources_of(plan.source_of, output.node)) do
         if collections.set_of(awaits[events])[source] then
            join = find_stop(plan, output.node, source)
            if not join then return nil end
         end
      end
   end
   return join and editions.follows("first_rows", join) or nil
end

---@param plan table
---@return table<integer, boolean> is_table by source
---@return integer[][] awaits by source, the sources that it waits for
function M.find(plan)
   local is_table, awaits = {}, {}
   for i in ipairs(plan.sources) do awaits[i] = {} end
   for _, stage in ipairs(plan.stages) do
      local node = stage.node
      for _, source in ipairs(node.is_table and graph.sources_of(plan.source_of, node) or {}) do
         is_table[source] = true
      end
      if node.awaited_side then add_join(plan, node, is_table, awaits) end
   end
   return is_table, awaits
end

--- Warn of a stage that would have to wait for the input of other instances.
---@param plan table
---@param node table
---@param goes_by_clock boolean
function M.note_cluster(plan, node, goes_by_clock)
   local has_hold = node.alert and (node.alert.hold or 0) ~= 0 and not node.is_by_time
   local doubt = goes_by_clock and CLUSTER_CLOCK
      or node.awaits_snapshots and not has_hold and CLUSTER_ALERT
   if plan.cluster and doubt then table.insert(plan.notes, doubt:format(graph.label(node))) end
end

--- The sources that can make a record come to a node. The table of a join with events cannot.
---@param plan table
---@param node table
---@return integer[]
function M.driving(plan, node)
   return graph.sources_of(plan.source_of, node, "awaited_side")
end

return M
