--- Refuses what cannot be right in a cluster, and says how to write it instead. Instances share no
--- batch, and only what is in Kafka outlives an instance.
---
--- Methods declare `in_cluster` and `in_cluster_instead` (api/rooms.lua). A node may have:
---
---     refuse_cluster      of a source or output: gets the node and the cluster's settings, and
---                         returns why the cluster cannot have the node, or nil
---     in_cluster_instead  of a stage: replaces the text of its method
---     combines_batch      of a stage: it combines the records of a key in each batch
local editions = require "tidemill.api.editions"
local graph = require "tidemill.compile.graph"
local inputs = require "tidemill.api.inputs"
local rooms = require "tidemill.api.rooms"
local step_names = require "tidemill.api.step_names"

local M = {}

--- Whether a node is the cogroup inside a join.
local function is_join(node) return node.inputs and node.title end

--- In `in_cluster_instead`, ALL stands for one of these, which give all records the same key.
local ALL_RECORDS = ':key_by(function() return "all" end)'
local ALL_PAIRS = ':map_to_pair(function(k, v) return "all", { k, v } end)'

local function refuse(node, text, ...)
   error(("%s: in a cluster, " .. text):format(graph.label(node), ...), 0)
end

--- Like refuse, for what the first edition only warns of.
---@param node table
---@param text string
---@param lint_code string?
local function warn(node, text, lint_code)
   text = ": in a cluster, " .. text
   table.insert(node.job.notes, editions.hint(graph.label(node) .. text))
   editions.refuse("cluster_mistakes", step_names.of(node) .. text,
      { line = node.line, lint_code = lint_code })
end

--- A join of current rows. Events stay events, unless the other side's rows come without a partner.
---@param name string
---@param left table
---@param right table
---@return string
local function join_way(name, left, right)
   for _, side in ipairs { left, right } do
      if side.changes and not side.changes.is_plain then -- several rows may share a key by now
         return ":latest() straight after " .. side.changes.from
      end
   end
   local keeps_left = name == "left_outer_join" or name == "full_outer_join"
   local keeps_right = name == "right_outer_join" or name == "full_outer_join"
   return ("%s:%s(other%s)"):format((left.changes or keeps_right) and ":latest()" or "", name,
      (right.changes or keeps_left) and ":latest()" or "")
end

--- What to write for all current rows, if a stage of a whole batch follows changing rows.
---@param node table
---@param input table
---@param way string for events
---@return string?
local function changing_way(node, input, way)
   local other = node.inputs and node.inputs[2] or {}
   if not input.changes and not other.changes then return nil end
   if is_join(node) then return join_way(node.title, input, other) end
   if node.ranks_batch and input.keyed then return ":top_keys(n, f)" end
   local running, count = way:gsub('tumbling%("10s"%)', "running()")
   return count > 0 and not input.windowed and running or nil
end

local function other_way(node, input)
   local way = node.in_cluster_instead or rooms.can(node.kind).in_cluster_instead
   if not way then return nil end
   way = way:gsub("ALL", input.keyed and ALL_PAIRS or ALL_RECORDS)
   if node.inputs and not is_join(node) then way = ":union(other)" .. way end
   local changing = changing_way(node, input, way)
   if changing then return changing end
   way = input.event and way or way .. ", after an event_time"
   return is_join(node) and way .. "; to join current rows, put latest after both streams" or way
end

local function check_stage(node)
   local input = node.input or node.inputs[1]
   local way = other_way(node, input)
   if way then refuse(node, "no instance has the whole batch; write %s", way) end
   local before = inputs.nearest_stage(input)
   if node.combines_batch and before and before.window and node.batch_scope ~= "asked" then
      warn(node, "the results of one window are emitted in several batches; to combine them all, "
         .. "use tumbling()")
   end
end

---@param node table of a source or an output
---@param cluster table
local function check_own_rules(node, cluster)
   local reason = node.refuse_cluster and node.refuse_cluster(node, cluster)
   if reason then refuse(node, "%s", reason) end
end

--- A room's code for "cluster_feeding" has `show`, which gives the lines to write.
local function check_source(node, plan)
   if rooms.can(node.kind).in_cluster ~= "direct" then
      local feeding = rooms.code("cluster_feeding")[1]
      local readers = graph.find_readers(node.job, graph.find_needed(node.job))
      refuse(node, "instances can share only job:kafka; let another job copy this input into a "
         .. "topic%s", feeding and "." .. feeding.show(plan, node, readers) or "")
   end
   check_own_rules(node, plan.cluster)
end

--- Whether the rows of an output go through a topic (engine/cluster/forward).
---@param node table
---@return boolean
local function is_forwarded(node) return rooms.can(node.kind).in_cluster == "forwarded" end

---@param node table
local function check_forwarded(node)
   if node.settings.drops_oldest then
      refuse(node, "rows wait in a topic, which drops none; remove when_full")
   elseif node.settings.backlog_bytes then
      warn(node, "rows wait in a topic, and backlog does not limit them; remove it")
   end
end

local function check_output(node, cluster)
   if not rooms.can(node.kind).in_cluster then check_own_rules(node, cluster) end
   if is_forwarded(node) then
      check_forwarded(node)
   elseif node.settings and node.settings.backlog_bytes then
      refuse(node, "rows that wait would be lost with their instance; remove backlog and "
         .. "when_full, or write to a topic, and let a job without cluster read it")
   elseif not rooms.can(node.kind).in_cluster then
      refuse(node, "no instance has the whole batch for a folder of its own; write "
         .. 'to_files(folder, { format = "text" })')
   end
   check_own_rules(node, cluster)
end

--- Warn of two outputs that may write the same keys. In a job that runs alone, they take turns.
---@param plan table
local function check_same_keys(plan)
   local writers = {}
   for _, output in ipairs(plan.outputs) do
      local node, settings = output.node, output.node.settings
      if is_forwarded(node) and settings.key then
         local place = (settings.url or settings.file) .. " " .. (settings.table or settings.key)
         if writers[place] then
            warn(node, ("its rows are not ordered relative to those of %s; if both write one key, "
               .. "use union() and one output"):format(graph.label(writers[place])), "T118")
         end
         writers[place] = node
      end
   end
end

--- Raise an error unless a plan can run in its cluster. Warnings go into the plan's notes.
function M.check(plan)
   for _, source in ipairs(plan.sources) do check_source(source.node, plan) end
   for _, stage in ipairs(plan.stages) do check_stage(stage.node) end
   for _, output in ipairs(plan.outputs) do check_output(output.node, plan.cluster) end
   check_same_keys(plan)
end

return M
