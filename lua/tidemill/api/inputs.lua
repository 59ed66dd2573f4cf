--- Checks of the streams that an operator reads.
local collections = require "tidemill.values.collections"
local options = require "tidemill.api.options"
local step_names = require "tidemill.api.step_names"

local M = {}

--- A node itself if it is a stage, or else the nearest stage before it.
---@param node table
---@return table? stage
function M.nearest_stage(node) return node.stage and node or node.last_stage end

--- An operator cannot read an output.
function M.check_open(name, node)
   if node.output then
      options.fail("%s: %s at %s is an output; nothing can follow it", name, step_names.of(node),
         node.line)
   end
end

function M.check_pairs(name, node)
   if not node.keyed then
      options.fail("%s: works on pairs; make them with map_to_pair first, or with key_by", name)
   end
end

function M.check_records(name, node)
   if node.keyed then
      options.fail("%s: works on records; take keys() or values() first", name)
   end
end

--- The `time_advice` of a node or of one before it: where event_time goes for such a stage.
---@param node table
---@return string?
function M.time_advice(node)
   local advice = node.time_advice
   for _, input in ipairs(node.changes and (node.inputs or { node.input }) or {}) do
      advice = advice or M.time_advice(input)
   end
   return advice
end

--- event_time cannot follow a shuffle, so after a shuffle the refusal of records without a time
--- needs more advice.
---@param node table whose records have no time
---@return string what to add to the message
local function way_to_time(node)
   local stage = M.nearest_stage(node)
   if not stage then return "" end
   if M.time_advice(stage) then return "; " .. M.time_advice(stage) end
   return (". Put event_time before %s at %s; if that works on whole batches, use a window in its "
      .. 'place, such as :tumbling("10s"):count()'):format(step_names.of(stage), stage.line)
end

--- The stage that reads records with a time, and emits them without one.
---@param node table whose records have no time
---@return table? nil if the records never had a time
local function find_time_loss(node)
   local before = node.inputs or { node.input }
   for _, input in ipairs(before) do
      if not (input.event or input.row_time) then return find_time_loss(input) end
   end
   return before[1] and node.stage and node or nil
end

--- Refuse records without a time. If they had one, name the step that dropped it.
---@param name string of the operator that needs the time
---@param node table whose records have no time
---@param request string the message for a script that lacks event_time()
function M.refuse_untimed(name, node, request)
   if node.row_time then
      options.fail("%s: needs events with a time, but gets changing rows, such as the totals of "
         .. "running(). Put updates() before this step, to make each change an event", name)
   end
   local stage = find_time_loss(node)
   if stage then
      options.fail("%s: the records have no time, because %s at %s drops their event time; use a "
         .. 'window in its place, such as :tumbling("10s"):count(), or move %s before it',
         name, step_names.of(stage), stage.line, name)
   end
   options.fail("%s: %s%s", name, request, way_to_time(node))
end

--- Refuse results whose window a step has dropped.
---@param name string of the operator that needs the window
---@param step table? nil: there is no such step
function M.refuse_lost_window(name, step)
   if not step then return end
   options.fail("%s: needs the results of windows with their windows, and %s at %s drops these. In "
      .. "its place, change the value with map_values and the key with map_keys, which keep them",
      name, step_names.of(step), step.line)
end

--- The node of another stream that an operator of `stream` reads, too.
function M.node_of(name, stream, other)
   if getmetatable(other) ~= getmetatable(stream) then
      options.fail("%s: needs streams, not %s", name, options.show(other))
   elseif other.job ~= stream.job then
      options.fail("%s: the streams belong to different jobs", name)
   end
   M.check_open(name, other.node)
   return other.node
end

--- The nodes that a node reads.
---@param node table
---@return table[]
function M.of(node) return node.inputs or { node.input } end

--- The inputs whose times a node's records have: of a join of events with a table, only the events.
---@param node table
---@return table[]
function M.timed_of(node)
   return node.events_side and { node.inputs[node.events_side] } or M.of(node)
end

--- A node and all that lead to it, each after its inputs.
---@param node table
---@param ends_way (fun(node: table): any)? the inputs of such a node are not followed
---@return table[] list
---@return table<table, true> set
function M.up_to(node, ends_way)
   return collections.reached({ node }, function(one)
      return ends_way and ends_way(one) and {} or M.of(one)
   end)
end

--- The nodes with a field, among a node and those that lead to it.
---@param node table
---@param field string
---@return table[] nodes
function M.find(node, field) return collections.having(M.up_to(node), field) end

--- The event times of several nodes, each once; nil if a node has none.
function M.unite_events(nodes)
   local events, seen = {}, {}
   for _, node in ipairs(nodes) do
      if not node.event then return nil end
      for _, event in ipairs(node.event) do
         if not seen[event] then events[#events + 1] = event end
         seen[event] = true
      end
   end
   return events
end

--- Like M.keep_times, for an operator that also uses the `row_time` of a node (api/timing.lua).
---@param node table
function M.keep_row_times(node)
   if node.carries_time or not (node.event or node.row_time) then return end
   node.carries_time = true
   local keeps_rows = node.stage and (node.changes or node.reads_changes)
   if keeps_rows or node.gets_batches and not node.windowed then node.keeps_time = true end
   for _, input in ipairs(node.inputs or { node.input }) do M.keep_row_times(input) end
end

--- Have the stages before a node pass the time of each row on, where that costs something. Each
--- operator that uses time calls this.
function M.keep_times(node)
   if node and node.event then M.keep_row_times(node) end
end

return M
