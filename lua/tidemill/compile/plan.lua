--- Cuts the graph of a script into what the engine runs: stages, segments and tees.
---
---   * A *stage* is an operator that needs the whole batch, such as a keyed one. The workers
---     collect its input in tables or as shuffled records. It is merged at the end of the epoch.
---   * A *segment* is a chain of operators without a stage. codegen.lua makes one Lua function of
---     it. It begins at a source, a stage or a tee, and ends at a stage, an output or a tee.
---   * A *tee* holds the records of a chunk, where a stream has several readers.
---
---     source ─ map ─ filter ─┬─ map ─ [stage 1] ─ map_values ─ [output 1]
---                           tee 1
---                            └─ [output 2]
---
--- Every worker runs the script and makes the same plan. C gets a description of it
--- (description.lua).
local cluster_check = require "tidemill.compile.cluster_check"
local collections = require "tidemill.values.collections"
local columns = require "tidemill.compile.columns"
local fields = require "tidemill.compile.fields"
local dates = require "tidemill.compile.dates"
local following = require "tidemill.compile.following"
local format_kinds = require "tidemill.api.format_kinds"
local graph = require "tidemill.compile.graph"
local joining = require "tidemill.api.joining"
local kept_fields = require "tidemill.compile.kept_fields"
local key_types = require "tidemill.compile.key_types"
local ledgers = require "tidemill.compile.ledgers"
local lineage = require "tidemill.compile.lineage"
local operators = require "tidemill.api.operators"
local options = require "tidemill.api.options"
local stages = require "tidemill.api.stages"
local step_names = require "tidemill.api.step_names"

local M = {}

local OPERATORS_MAX = 24 -- in a segment, because a Lua function has at most 60 upvalues
local FLAT_DEPTH_MAX = 3 -- loops over lists inside of each other
local SEGMENTS_MAX = 1000

--- Whether a source gives text: lines, or records of a format. Else it gives values.
function M.is_text(source)
   return not source.node.gives_values
end

--- Whether a source's records end with a line end.
function M.is_lines(source)
   return not format_kinds.can(source.node.options.format).is_binary
end

--- The input of a test's batch: an empty list for each source.
function M.new_batch(plan)
   local batch = {}
   for i = 1, #plan.sources do batch[i] = {} end
   return batch
end

--- The kind of input that a source's segments have (codegen.lua).
local function input_kind(source)
   if not M.is_text(source) then return "cells" end
   return format_kinds.can(source.node.options.format).gives_strings and "lines" or "records"
end

local Planner = {}
Planner.__index = Planner

local function is_flat(node)
   return operators.of(node).role == "flat"
end

--- Number a splitter, which C makes. It keeps the words of its last call, so each operator that
--- splits strings has its own.
---@param source integer? whole chunks of this source are split, once for all segments
function Planner:new_splitter(separator, source)
   for i, known in ipairs(source and self.plan.splitters or {}) do
      if known.separator == separator and known.source == source then return i end
   end
   table.insert(self.plan.splitters, { separator = separator, source = source })
   return #self.plan.splitters
end

function Planner:add_segment(input)
   local segment = { input = input, operators = {}, depth = 0, id = #self.plan.segments + 1 }
   self.plan.segments[segment.id] = segment
   return segment
end

--- Returns the segment's end if a reader of `from` is a stage or an output; else nil.
function Planner:terminal_of(from, reader)
   local node = reader.node
   if node.stage then
      return { kind = "stage", to = self.plan.stage_of[node], input = reader.input, node = from }
   end
   if node.output then
      local to = self.plan.output_of[node]
      return { kind = "output", to = to, node = from, has_writer = node.make_writer and true }
   end
end

local function is_cut_before(segment, node)
   return #segment.operators >= OPERATORS_MAX
      or is_flat(node) and segment.depth >= FLAT_DEPTH_MAX
end

--- Add the node of `reader` and the operators after it to a segment, until the segment ends. `from`
--- is the node before.
function Planner:extend(segment, from, reader)
   while true do
      segment.terminal = self:terminal_of(from, reader)
      if segment.terminal then return end
      local node = reader.node
      if not node.inputs then
         if is_cut_before(segment, node) then return self:end_in_tee(segment, from, { reader }) end
         table.insert(segment.operators, {
            node = node, depth = segment.depth, is_flat = is_flat(node),
            splitter = node.splitter and self:new_splitter(node.splitter.separator),
         })
         if is_flat(node) then segment.depth = segment.depth + 1 end
      else
         segment.union = node
      end
      local readers = self.readers[node]
      if #readers > 1 then return self:end_in_tee(segment, node, readers) end
      from, reader = node, readers[1]
   end
end

--- The source whose records a segment gives as they are; nil if it gives anything else. A tee needs
--- only the numbers of such records, where it would else allocate a view for each.
local function source_of_views(segment)
   local input = segment.input
   for _, operator in ipairs(segment.operators) do
      if not operators.of(operator.node).keeps then return nil end
   end
   return input.kind == "records" and not input.keyed and input.from or input.views_of
end

function Planner:end_in_tee(segment, node, readers)
   local tee, views_of = self.plan.tee_count + 1, source_of_views(segment)
   self.plan.tee_count, self.plan.tee_writers[tee] = tee, segment
   segment.terminal = { kind = "tee", to = tee, node = node, views_of = views_of }
   self:segments_from({
      kind = "tee", from = tee, keyed = node.keyed or false, windowed = node.windowed,
      timed = node.event ~= nil or node.carries_time == true, views_of = views_of,
      source = segment.input.source,
   }, node, readers)
end

--- If a text source's lines are split first, C splits the whole chunk, and the segment begins with
--- the words. Messages and joined lines are split one by one, since they may contain line ends.
local function take_splitter(self, segment, node)
   local input = segment.input
   if input.kind ~= "lines" or input.messages or input.is_joined or not node.splitter then
      return false
   end
   segment.input = {
      kind = "words", from = segment.input.from, keyed = false,
      splitter = self:new_splitter(node.splitter.separator, segment.input.from), node = node,
   }
   return true
end

function Planner:segments_from(input, node, readers)
   for i, reader in ipairs(readers) do
      local segment = self:add_segment(input)
      segment.is_last_reader = i == #readers
      if segment.id > SEGMENTS_MAX then
         options.fail("the job is too large: unions and branches give more than %d segments",
            SEGMENTS_MAX)
      end
      if take_splitter(self, segment, reader.node) then
         local next_readers = self.readers[reader.node]
         if #next_readers > 1 then
            self:end_in_tee(segment, reader.node, next_readers)
         else
            self:extend(segment, reader.node, next_readers[1])
         end
      else
         self:extend(segment, node, reader)
      end
   end
end

--- Mark the segments that run in C, without Lua.
local function mark_native(plan)
   for _, segment in ipairs(plan.segments) do
      local stage = segment.terminal.kind == "stage" and plan.stages[segment.terminal.to].node
      local is_native = stage and #segment.operators == 0 and stages.of(stage).is_native
      segment.native = is_native and not segment.input.keyed
         and is_native(stage, segment.input.kind) or false
   end
end

--- The segments that begin at a stage.
function Planner:stage_segments(node)
   local from, readers = self.plan.stage_of[node], self.readers[node]
   local head = stages.of(node).head(node)
   if head.keep then
      local input = { kind = "groups", from = from, head = head.keep, node = node,
         keyed = not head.keep.ignores_key }
      self:add_segment(input).terminal = { kind = "state", to = from }
   end
   local input = { kind = "groups", from = from, head = head, node = node,
      keyed = node.keyed or false }
   -- A stage's functions run once, even if it has several readers.
   if head.may_repeat or head.calls and #readers > 1 then
      self:end_in_tee(self:add_segment(input), node, readers)
   else
      self:segments_from(input, node, readers)
   end
end

local function check_job(job)
   if not collections.having(job.nodes, "output")[1] then
      error(("job %q has no output; end a stream with print(), to_files(...) or another output")
         :format(job.name), 0)
   end
end

--- Two outputs of a job in one folder would mix their part files.
local function check_targets(plan)
   local seen = {}
   for _, output in ipairs(plan.outputs) do
      local node = output.node
      local owner = node.owns and seen[node.owns]
      if owner then
         local what = node.if_shared or "write into one folder, %q; give each its own"
         error(("%s and %s " .. what):format(graph.label(owner), graph.label(node), node.target), 0)
      end
      if node.owns then seen[node.owns] = node end
   end
end

--- Whether an operator put the rows in order. Then print() does not sort them.
local function is_ordered(node)
   while node do
      if node.is_ordered then return true end
      if node.stage and not node.keeps_order or node.inputs then return false end
      node = node.input
   end
   return false
end

--- Add a node to the plan's lists. One that `is_optional` may be unused without a warning.
local function add_operator(plan, node, needed)
   local id, operator, label = node.id, operators.of(node), graph.label(node)
   plan.operators[id] = { node = node, kind = node.kind, label = label, needed = needed }
   if not needed then
      local is_part = node.is_optional or step_names.continues(node)
      if not is_part then table.insert(plan.unused, label) end
   elseif node.output then
      table.insert(plan.outputs, { node = node, operator = id })
      plan.output_of[node] = #plan.outputs
      node.sorted = node.format == "print" and node.input.keyed and not is_ordered(node.input)
   elseif node.source then
      table.insert(plan.sources, { node = node, operator = id })
      plan.source_of[node] = #plan.sources
   elseif operator and operator.gives_time and node.event then
      table.insert(plan.events, { node = node, operator = id })
      plan.event_of[node] = #plan.events
   end
end

--- A plan with its operators, sources, events, stages and outputs, but without segments. The tables
--- source_of, event_of, stage_of and output_of have the numbers of nodes.
local function number_nodes(job, needed)
   local plan = {
      name = job.name, options = job.options, handlers = job.handlers, notes = job.notes,
      cluster = rawget(job, "cluster"),
      operators = {}, sources = {}, events = {}, stages = {}, outputs = {}, unused = {},
      source_of = {}, event_of = {}, stage_of = {}, output_of = {},
      segments = {}, splitters = {}, tee_count = 0, tee_writers = {},
   }
   for _, node in ipairs(job.nodes) do add_operator(plan, node, needed[node]) end
   for i, node in ipairs(graph.order_stages(job, needed)) do
      local takes = stages.of(node).takes_bytes
      plan.stages[i] = { node = node, operator = node.id, takes_bytes = takes and takes(node) }
      plan.stage_of[node], plan.stage_of[node.inner or node] = i, i
   end
   return plan
end

--- Call the function `review` of each stage's node that has one, once, with the plan's lineage.
local function review_stages(plan)
   local traced
   for _, stage in ipairs(plan.stages) do
      local node = stage.node
      if node.review then
         traced = traced or lineage.new(plan)
         node:review(traced)
         node.review = nil
      end
   end
end

--- Mark the aggregates whose field cannot be misspelt, so that nulls cause no warning.
---@param job table
local function mark_declared(job)
   for _, node in ipairs(job.nodes) do
      for _, part in ipairs(node.input and node.parts or {}) do
         part.is_declared = part.field and fields.is_declared(node.input, part.field) or nil
      end
   end
end

--- Make the plan of a job.
---@param job table made by job.lua
---@return table plan
function M.make(job)
   check_job(job)
   job.is_planned = true
   local needed = graph.find_needed(job)
   local plan, readers = number_nodes(job, needed), graph.find_readers(job, needed)
   local planner = setmetatable({ plan = plan, readers = readers }, Planner)
   for i, source in ipairs(plan.sources) do
      local input = { kind = input_kind(source), from = i, keyed = source.node.keyed or false,
         messages = source.node.messages, is_joined = joining.joins(source.node.options),
         source = source.node }
      planner:segments_from(input, source.node, readers[source.node])
   end
   for _, stage in ipairs(plan.stages) do planner:stage_segments(stage.node) end
   mark_native(plan)
   mark_declared(job)
   following.check(plan, readers)
   ledgers.plan(plan)
   kept_fields.plan(plan, readers, job)
   check_targets(plan)
   dates.plan(plan)
   review_stages(plan)
   key_types.plan(plan, job)
   columns.check(plan)
   if plan.cluster then cluster_check.check(plan) end
   return plan
end

return M
