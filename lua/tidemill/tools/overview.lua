--- The overview of a cluster (engine/observe/inspect/overview.h), as `stats` and `why` show it.
local engine = require "tidemill.engine"
local printing = require "tidemill.tools.printing"

local count, duration = printing.count, printing.duration

local M = {}

--- Ask a job for `stats` or `why`. The answer of an instance gets the overview as `cluster`.
---@param data string the data directory
---@param method string
---@return table? answer, string? err, integer? code
function M.ask(data, method)
   local answer, err, code = engine.ask(data, method, {})
   if not (answer and answer.instance) then return answer, err, code end
   local cluster
   cluster, err, code = engine.ask(data, "overview", {})
   if cluster == nil then return nil, err, code end
   answer.cluster = cluster or nil
   return answer
end

---@param cluster table
---@return table[] the instances that have answered
function M.answering(cluster)
   local list = {}
   for _, one in ipairs(cluster.instances) do list[#list + 1] = one.why and one or nil end
   return list
end

---@param cluster table
---@param one table an instance
---@return string
function M.name(cluster, one)
   return one.instance == cluster.instance and one.instance .. " (here)" or one.instance
end

--- Say which shards no answer covers.
---@param cluster table
function M.print_missing(cluster)
   if #cluster.missing > 0 then
      printing.line(("%d of 16 shards are missing here: %s"):format(#cluster.missing,
         cluster.why_missing))
   end
end

local function state_of(one)
   if not one.why then return one.state end
   if one.why.paused ~= "" then return "waits" end
   return #one.why.troubles > 0 and "in trouble" or "runs"
end

local function shown(value, format) return value and format(value) or "-" end

--- Print a table of the instances, and their troubles.
---@param cluster table
function M.print_instances(cluster)
   printing.line(("cluster %s: %s records, lag %s"):format(cluster.cluster,
      count(cluster.totals.records), count(cluster.totals.lag)))
   M.print_missing(cluster)
   local rows = { { "INSTANCE", "STATE", "SHARDS", "RECORDS", "LAG", "BATCH", "REPORT AGE" } }
   for i, one in ipairs(cluster.instances) do
      rows[i + 1] = { M.name(cluster, one), state_of(one), count(#one.shards),
         shown(one.records, count), shown(one.lag, count),
         shown(one.why and one.why.processing_delay, duration), shown(one.age, duration) }
   end
   printing.line("")
   printing.columns(rows)
   for _, one in ipairs(M.answering(cluster)) do
      if one.why.paused ~= "" then printing.line(one.instance .. ": " .. one.why.paused) end
      for _, t in ipairs(one.why.troubles) do
         io.stdout:write(printing.visible(one.instance), ": ")
         printing.trouble(t)
      end
   end
end

--- The totals of the operators, in the form of `stats`.
---@param cluster table
---@param own table[] this instance's operators, which say how the code runs
---@return table[]
function M.operators(cluster, own)
   local by_id = {}
   for _, o in ipairs(cluster.totals.operators) do by_id[o.id] = o end
   for _, s in ipairs(cluster.totals.states) do
      s.is = s.lower_bounds > 0 and "at least" or s.estimates > 0 and "estimated" or "exact"
      if by_id[s.id] then by_id[s.id].state = s end
   end
   for _, o in ipairs(own) do
      local total = by_id[o.id]
      if total then total.code, total.why_not_compiled = o.code, o.why_not_compiled end
   end
   return cluster.totals.operators
end

--- The failures and troubles of all instances. Each reason begins with its instance.
---@param cluster table
---@return { operator: string, reason: string }[]
function M.errors(cluster)
   local all = {}
   for _, one in ipairs(M.answering(cluster)) do
      for _, list in ipairs { one.errors, one.why.troubles } do
         for _, e in ipairs(list) do
            all[#all + 1] = { operator = e.operator, step = e.step,
               reason = one.instance .. ": " .. e.reason }
         end
      end
   end
   return all
end

--- Make this instance's event time the cluster's: the lowest watermark, and the slowest partition.
--- While shards are missing, the holder stays the partition that this instance has heard of.
---@param cluster table
---@param index integer
---@param e table is changed
function M.widen_event_time(cluster, index, e)
   local holder, owner
   for _, one in ipairs(M.answering(cluster)) do
      local its = #one.shards > 0 and one.why.event_times[index]
      if its then
         e.watermark = math.min(e.watermark, its.watermark)
         if its.own_holder and (not holder or its.own_holder.seen < holder.seen) then
            holder, owner = its.own_holder, one.instance
         end
      end
   end
   if holder and #cluster.missing == 0 then
      e.holder, holder.name = holder, ("%s, on %s,"):format(holder.name, owner)
   end
end

return M
