--- Says how a single job feeds a cluster with a source that instances cannot share
--- (compile/cluster_check.lua).
local holds = require "tidemill.formats.stream.holds"
local step_names = require "tidemill.api.step_names"

local M = {}

--- Event time must be taken beside the source, which alone knows how far each partition has come.
---@param node table
---@return boolean
local function ends_feeding(node)
   local gives_time = node.event and node.event[1] == node
   return node.has_snapshot or gives_time and not node.reads_table_lines or false
end

--- The node that a script takes for its source: a format may add some.
---@param source table
---@param readers table
---@return table node
local function decoded(source, readers)
   local after = readers[source][1].node
   return after.decodes == source and (after.kept_by or after) or source
end

--- The steps whose streams the cluster needs.
---@param source table
---@param readers table as compile/graph.lua finds them
---@return table[] nodes
local function find_cuts(source, readers)
   local first = decoded(source, readers)
   local cuts, list, seen = {}, { first }, {}
   for _, node in ipairs(list) do
      local is_beyond = node.stage or node.output or node.inputs
      local cut = ends_feeding(node) and node or is_beyond and first
      if cut and not seen[cut] then cuts[#cuts + 1], seen[cut] = cut, true end
      for _, reader in ipairs(cut and {} or readers[node]) do list[#list + 1] = reader.node end
   end
   return cuts
end

local LINES = [[

Let that job have the steps up to %s, and then
   :to_kafka { brokers = %q, topic = %q, format = "stream" }
In this script, replace those steps with
   job:kafka { brokers = %q, topics = %q, format = "stream", holds = %q }]]

---@param plan table
---@param source table
---@param readers table
---@return string lines of both scripts
function M.show(plan, source, readers)
   local brokers, text = plan.cluster.brokers, {}
   local cuts = find_cuts(source, readers)
   for i, cut in ipairs(cuts) do
      local number = (#cuts > 1 or #plan.sources > 1) and cut.id or ""
      local topic = ("%s.%s"):format(plan.name, cut.name or (source.name or "input") .. number)
      local held = holds.of(cut)
      held.for_ms = cut.gives_versions and math.huge or held.for_ms
      text[i] = LINES:format(step_names.label(cut), brokers, topic, brokers, topic,
         holds.text(held))
   end
   return table.concat(text)
end

return M
