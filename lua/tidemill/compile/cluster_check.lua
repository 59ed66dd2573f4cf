--- Refuses what cannot be right in a cluster, and says how to write it instead. Instances share no
--- batch, and only what is in Kafka outlives one of them.
local graph = require "tidemill.compile.graph"

local M = {}

local TUMBLING, SLIDING = ':tumbling("10s")', ":sliding(size, slide)"

--- The operators that need a whole batch, each with the windowed way to write it.
local WINDOWED = {
   cogroup = TUMBLING .. ":list()",
   count = "ALL" .. TUMBLING .. ":count()",
   count_by_value_and_window = ":key_by(function(v) return v end)" .. SLIDING .. ":count()",
   count_by_window = "ALL" .. SLIDING .. ":count()",
   group_by_key_and_window = SLIDING .. ":list()",
   reduce = "ALL" .. TUMBLING .. ":reduce(f)",
   reduce_by_key_and_window = SLIDING .. ":reduce(f)",
   reduce_by_window = "ALL" .. SLIDING .. ":reduce(f)",
   top = "ALL" .. TUMBLING .. ":top(n, f)",
   transform = "ALL" .. TUMBLING .. ":list():map_values(f)",
   transform_with = "ALL" .. TUMBLING .. ":list():map_values(f)",
   window = "ALL" .. SLIDING .. ":list()",
}
--- ALL stands for one of these, which give all records the same key.
local ALL_RECORDS = ':key_by(function() return "all" end)'
local ALL_PAIRS = ':map_to_pair(function(k, v) return "all", { k, v } end)'

--- Outputs that promise no more than "at least once" in a job that runs alone, either.
local AT_LEAST_ONCE = {
   for_each_batch = true, print = true, to_dashboard = true, to_http = true, to_metrics = true,
   to_mqtt = true,
   to_stdout = true,
}

--- Outputs whose rows go through a topic (engine/cluster/forward).
local FORWARDED = { to_files = true, to_postgres = true, to_redis = true, to_sqlite = true }

local function refuse(node, text, ...)
   error(("%s: in a cluster, " .. text):format(graph.label(node), ...), 0)
end

local function windowed_way(node, input)
   local way = WINDOWED[node.kind]
   if node.kind == "cogroup" and node.part_of then
      way = (':%s(other, { within = "10s" })'):format(node.part_of)
   elseif node.kind == "group_by_key" and node.windowed then
      way = ":tumbling(slide):list(), with the slide or size of the windows before it"
   elseif not way then
      return nil
   end
   way = way:gsub("ALL", input.keyed and ALL_PAIRS or ALL_RECORDS)
   if node.inputs and not node.part_of then way = ":union(other)" .. way end
   return input.event and way or way .. ", after an event_time"
end

local function check_stage(node, notes)
   local input = node.input or node.inputs[1]
   local way = windowed_way(node, input)
   if way then refuse(node, "no instance has the whole batch; write %s", way) end
   local before = input.stage and input or input.last_stage
   if (node.stage == "tables" or node.stage == "lists") and before and before.window then
      notes[#notes + 1] = ("%s: in a cluster, the results of one window come in several batches; "
         .. "to combine them all, use tumbling()"):format(graph.label(node))
   end
end

--- One transaction cannot span two Kafka clusters.
local function check_brokers(node, cluster)
   if node.settings.brokers ~= cluster.brokers then
      refuse(node, "all topics are on the same brokers; write brokers = %q", cluster.brokers)
   end
end

local function check_source(node, cluster)
   if node.source ~= "kafka" then
      refuse(node, "instances can share only job:kafka; let another job copy this input into a "
         .. "topic")
   elseif node.settings["kafka.group.id"] then
      refuse(node, 'the consumer group is "tidemill-%s"; remove group.id', cluster.id)
   end
   check_brokers(node, cluster)
end

local function check_to_kafka(node, cluster)
   check_brokers(node, cluster)
   if not node.settings.exactly_once then
      refuse(node, "all messages are part of a transaction; remove exactly_once = false")
   end
   for name, value in pairs(node.settings) do
      local option = name:match("^kafka%.(.*)")
      if option and value ~= cluster[name] then
         refuse(node, "one producer writes all topics; set %q in the options of cluster", option)
      end
   end
end

---@param node table
---@param notes string[]
local function check_forwarded(node, notes)
   if node.settings.drops_oldest then
      refuse(node, "rows wait in a topic, which drops none; remove when_full")
   elseif node.settings.backlog_bytes then
      notes[#notes + 1] = ("%s: in a cluster, rows wait in a topic, and backlog does not limit "
         .. "them"):format(graph.label(node))
   end
end

local function check_output(node, cluster, notes)
   if FORWARDED[node.kind] then return check_forwarded(node, notes) end
   if node.settings and node.settings.backlog_bytes then
      refuse(node, "rows that wait would be lost with their instance; remove backlog and "
         .. "when_full, or write to a topic, and let a job without cluster read it")
   end
   if node.kind == "to_kafka" then
      check_to_kafka(node, cluster)
   elseif node.kind == "to_mqtt" and node.settings.client_id then
      refuse(node, "instances with one id would throw each other out; remove client_id")
   elseif not AT_LEAST_ONCE[node.kind] then
      refuse(node, "no instance has the whole batch for a folder of its own; write "
         .. 'to_files(folder, { format = "text" })')
   end
end

--- In a job that runs alone, such outputs take turns.
---@param plan table
local function check_same_keys(plan)
   local writers = {}
   for _, output in ipairs(plan.outputs) do
      local node, settings = output.node, output.node.settings
      if FORWARDED[node.kind] and settings.key then
         local place = (settings.url or settings.file) .. " " .. (settings.table or settings.key)
         if writers[place] then
            plan.notes[#plan.notes + 1] = ("%s: in a cluster, its rows keep no order with those of "
               .. "%s; if both write one key, use union() and one output")
               :format(graph.label(node), graph.label(writers[place]))
         end
         writers[place] = node
      end
   end
end

--- Raise an error unless a plan can run in its cluster. What is only doubtful goes into its notes.
function M.check(plan)
   for _, source in ipairs(plan.sources) do check_source(source.node, plan.cluster) end
   for _, stage in ipairs(plan.stages) do check_stage(stage.node, plan.notes) end
   for _, output in ipairs(plan.outputs) do check_output(output.node, plan.cluster, plan.notes) end
   check_same_keys(plan)
end

return M
