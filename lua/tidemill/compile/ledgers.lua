--- Plans the ledgers of changing rows (engine/pipeline/stage/changes/ledger.h): one for each
--- producer, and each input of a stage that reads its changes.
---
--- A node has `changes` if its rows change, and a stage has `reads_changes` if it takes rows back.
--- `computes` lists the values and functions, beside `fn`, on which a node's rows depend.
--- `repeats_for` is a function after it. When that changes, a refresh repeats all rows.
--- `forgets` says for each input of a stage whether it tells expired rows from withdrawn ones.
local computed = require "tidemill.compile.computed"
local field_names = require "tidemill.api.field_names"
local following = require "tidemill.compile.following"
local kept_fields = require "tidemill.compile.kept_fields"
local summary = require "tidemill.analysis.summary"

local M = {}

local BRANCH_MAX = 255 -- graph_segment.branch; further branches share it

--- The segments from a producer on, up to a given one.
---@param plan table
---@param segment table
---@return table[]? path nil: it begins at no producer
local function path_to(plan, segment)
   local path = { segment }
   while path[1].input.kind == "tee" do
      table.insert(path, 1, plan.tee_writers[path[1].input.from])
   end
   local first = path[1].input
   return first.kind == "groups" and first.node.changes and path or nil
end

--- The nodes along a path; nil if its rows become events on the way.
---@param path table[]
---@return table[]?
local function nodes_along(path)
   local nodes = { path[1].input.node }
   for _, segment in ipairs(path) do
      for _, operator in ipairs(segment.operators) do
         if not operator.node.changes then return nil end
         nodes[#nodes + 1] = operator.node
      end
   end
   return nodes
end

---@param plan table
---@param producer integer
---@param ending table of a segment
---@return table ledger
local function find_ledger(plan, producer, ending)
   local slot = 0
   for _, ledger in ipairs(plan.ledgers) do
      if ledger.reader == ending.to then
         if ledger.producer == producer and ledger.input == ending.input then return ledger end
         slot, ledger.is_last = slot + 1, false
      end
   end
   local ledger = {
      id = #plan.ledgers + 1, producer = producer, reader = ending.to, input = ending.input,
      slot = slot, branches = 0, is_last = true, nodes = { plan.stages[ending.to].node },
   }
   plan.ledgers[ledger.id] = ledger
   return ledger
end

--- The segments that end at a stage that reads changes, by the stage's inputs, so that the slots
--- of its ledgers stay when other parts of the script move.
---@param plan table
---@return table[] segments
local function reading_segments(plan)
   local found = {}
   for _, segment in ipairs(plan.segments) do
      local ending = segment.terminal
      if ending.kind == "stage" and plan.stages[ending.to].node.reads_changes then
         found[#found + 1] = segment
      end
   end
   table.sort(found, function(a, b)
      if a.terminal.input ~= b.terminal.input then return a.terminal.input < b.terminal.input end
      return a.id < b.id
   end)
   return found
end

---@param ledger table
---@return boolean
local function follows(ledger) return ledger.follows_clock or ledger.follows_tables[1] ~= nil end

--- Set a field of the segments whose producer has ledgers of some kind, and that lead to none.
---@param plan table
---@param field string
---@param is_meant fun(ledger: table): boolean
local function mark_aside(plan, field, is_meant)
   if not plan.ledgers[1] then return end
   local leads, has_ledgers = {}, {}
   for _, segment in ipairs(reading_segments(plan)) do
      if segment.ledger and is_meant(plan.ledgers[segment.ledger]) then
         has_ledgers[plan.ledgers[segment.ledger].producer] = true
         for _, passed in ipairs(path_to(plan, segment) or {}) do leads[passed] = true end
      end
   end
   for _, segment in ipairs(plan.segments) do
      local may_skip = not leads[segment] and segment.terminal.kind ~= "state"
      local path = may_skip and path_to(plan, segment)
      segment[field] = path and has_ledgers[path[1].input.from] or nil
   end
end

--- Set `skips_refresh` of the segments whose producer may give unchanged rows again, and that lead
--- to no ledger; and `skips_reruns` of those that lead to none that follows the clock or a table.
--- The ledgers of a reader in its former meaning do not count.
---@param plan table
function M.mark_skips(plan)
   mark_aside(plan, "skips_refresh", function() return true end)
   mark_aside(plan, "skips_reruns", follows)
end

--- Whether each function in a value, or in lists of values, can reach only its arguments.
---@param node table of the same job
---@param value any
---@return boolean
local function is_closed(node, value)
   if type(value) == "table" then
      for i = 1, table.maxn(value) do
         if not is_closed(node, value[i]) then return false end
      end
      return true
   end
   if type(value) ~= "function" or field_names.of(value)[1] then return true end
   return summary.to_optimize(node, value):is_closed()
end

---@param ledger table
---@return table[] lists with the functions on its way
local function functions_of(ledger)
   local lists = {}
   for i, node in ipairs(ledger.nodes) do
      lists[i] = { node.fn or false, node.computes or false, node.key_of or false }
   end
   return lists
end

--- Set `repeats_end_at_ledgers` of the producers whose rows go only to ledgers, and become the same
--- each time. So nobody sees if they give an unchanged row.
---@param plan table
local function mark_repeats(plan)
   local is_seen = {}
   for _, ledger in ipairs(plan.ledgers) do
      is_seen[ledger.producer] = is_seen[ledger.producer]
         or not is_closed(ledger.nodes[1], functions_of(ledger))
   end
   for _, segment in ipairs(plan.ledgers[1] and plan.segments or {}) do
      local path = not segment.ledger and segment.terminal.kind ~= "tee" and path_to(plan, segment)
      if path then is_seen[path[1].input.from] = true end
   end
   for producer, is in pairs(is_seen) do
      plan.stages[producer].node.repeats_end_at_ledgers = not is
   end
end

--- Add `ledgers` to a plan. A segment gets `ledger` if it ends at one.
---@param plan table
function M.plan(plan)
   plan.ledgers = {}
   for _, segment in ipairs(reading_segments(plan)) do
      local path = path_to(plan, segment)
      local nodes = path and nodes_along(path)
      if path and nodes then
         local ledger = find_ledger(plan, path[1].input.from, segment.terminal)
         segment.ledger, segment.branch = ledger.id, math.min(ledger.branches, BRANCH_MAX)
         ledger.branches = ledger.branches + 1
         for _, node in ipairs(nodes) do table.insert(ledger.nodes, node) end
      end
   end
   for _, ledger in ipairs(plan.ledgers) do following.mark(ledger) end
   M.mark_skips(plan)
   mark_repeats(plan)
end

--- The percents of a node's aggregates, which decide its results but not its state.
---@param node table
---@return table
local function asked_of(node)
   local list = {}
   for i, part in ipairs(node.parts or {}) do
      list[i] = part.asked and { part.asked.numbers, part.asked.names or false } or false
   end
   return list
end

--- Hash what steps without a ledger make of a row. What a stage keeps is its own matter.
---@param nodes table[]
---@param more table further values and functions
---@return number
function M.hash_of_steps(nodes, more)
   local all = { more }
   for _, node in ipairs(nodes) do
      all[#all + 1] = node.stage and { node.acc and node.acc.result or false, asked_of(node) }
         or { node.kind, node.fn or false, node.computes or false }
   end
   return computed.hash(all)
end

---@param ledger table
---@return number
local function hash_of(ledger)
   local all = { ledger.input, ledger.is_last }
   for _, node in ipairs(ledger.nodes) do
      all[#all + 1] = {
         node.kind, node.fn or false, node.computes or computed.of(node) or false,
         node.keeps_time or false, node.splitter and node.splitter.separator or false,
         node.acc and node.acc.result or false, asked_of(node),
      }
   end
   if ledger.follower then all[#all + 1] = { ledger.follows_tables[1] ~= nil } end
   all[#all + 1] = ledger.nodes[1].repeats_for
   all[#all + 1] = ledger.nodes[1].may_have_decimal_keys -- the editions write them differently
   return computed.hash(all)
end

--- Describe the ledgers for C: struct graph_ledger.
---@param plan table
---@return table[]
function M.describe(plan)
   local list = {}
   for i, ledger in ipairs(plan.ledgers) do
      local reader = plan.stages[ledger.reader].node
      list[i] = {
         producer = ledger.producer, reader = ledger.reader, slot = ledger.slot,
         is_last = ledger.is_last, hash = hash_of(ledger),
         has_windows = plan.stages[ledger.producer].node.windowed,
         wants_repeats = reader.wants_repeats, wants_settled = reader.wants_settled,
         keeps_forgotten = reader.keeps_forgotten or (reader.forgets or {})[ledger.input + 1],
         keeps_failed = reader.keeps_failed, follows_clock = ledger.follows_clock,
         follows_tables = ledger.follows_tables, repeats_refresh = reader.repeats_for ~= nil,
      }
      list[i].need, list[i].makers = kept_fields.of_ledger(ledger, reader)
   end
   return list
end

return M
