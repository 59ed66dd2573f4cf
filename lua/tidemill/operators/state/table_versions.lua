--- The right side of join_latest, if it is a table. A producer gives only a row's last version of
--- each batch. So the join reads the events before the producer, through copies of the steps after
--- it:
---
---     events ─┬─ open_version ─ steps ─┬─ row_versions ─ newest_row ─ join_latest
---             └────────────────────────┘
---
--- row_versions.lua and newest_row.lua have the two stages. The second is there only if rows may
--- share a key. Both go by the join's watermark, so a version is late for all three or for none.
--- If the steps need columns that an event may lack, the events first go through a row_versions of
--- their own, which fills them.
local inputs = require "tidemill.api.inputs"
local moments = require "tidemill.api.moments"
local newest_row = require "tidemill.operators.state.newest_row"
local operators = require "tidemill.api.operators"
local options = require "tidemill.api.options"
local row_versions = require "tidemill.operators.state.row_versions"
local stages = require "tidemill.api.stages"
local step_names = require "tidemill.api.step_names"

local M = {}

--- What the node of a table has as `history`. The codes are expressions, in which `V` is the value
--- of an event.
---@class tidemill.History
---@field events fun(table: table): table the node of its events: pairs with a time
---@field row string|fun(w: table, is_direct: boolean): string code: the row, or nil if the event
---   deletes it. It is direct if no step comes before the join
---@field lacking (fun(row: table): string[]?, table)? the columns for which a direct row has no
---   value, and the row as it is if none is found
---@field fill tidemill.Refill?
---@field fills_first boolean? whether steps get filled rows too
---@field is_partial (fun(w: table): string)? code: whether the event may lack columns unnoticed
---@field lineage (fun(t: table, row: table): table)? the `key` and `value` of an event's row
---@field rank string? code: what orders the versions of a row, if their time does not
---@field is_snapshot string? code: whether the event may be older than its time says
---@field may_be_late function? a filter of the events that are reported if they are late
---@field remembers_ms number how long a deleted row keeps older versions away

--- Takes the columns that a row lacks from its last version. For a delete, the row is nil.
---@alias tidemill.Refill fun(k: any, row: table?, lacks: table?, last: table?, partial: boolean?)

--- A table, and the steps from it to the join.
---@alias tidemill.TablePath { table: table, steps: table[] }

-- The steps must be in the loop of open_version (compile/plan.lua).
local STEPS_MAX, LISTS_MAX = 23, 3

-- The fields of a step's node that depend on what it reads.
local INHERITED = {
   "input", "event", "changes", "name", "was", "last_stage", "row_time", "carries_time", "place",
}

local RUNNING_WAY = "For a result as of each record, compute it with map_with_state(f, "
   .. '{ order = "time", gives = "pairs" }), and join that'

---@param node table a stage whose rows change, and that has no history
---@return string
local function way_on(node)
   if node.history_advice then
      return node.history_advice
   elseif node.windowed then
      return "Join the final results: leave out emit = \"update\", correct_for and latest()"
   elseif node.inputs then
      return "Give each of its tables a join_latest of its own, one after the other"
   elseif node.asks_server or node.unwraps then
      return "Move it after the join"
   end
   return RUNNING_WAY
end

--- Why the versions of a stage's rows cannot be joined, and what to write.
---@param node table
---@return string
function M.explain(node)
   return ("join_latest: %s at %s gives one version of a row for each batch, so an event may miss "
      .. "the version of its time. %s"):format(step_names.of(node), node.line, way_on(node))
end

--- A step runs once for each version, so it can follow neither the clock nor a side table.
---@param node table
local function check_step(node)
   local moment = moments.of_results(node)
   local text = "join_latest: %s at %s reads %s, so its rows change without a version that has a "
      .. "time. Move it after the join, %s"
   if moment.awaits or moment.reads_clock then
      options.fail(text, step_names.of(node), node.line, "the clock",
         "and use the time of the left value")
   end
   for _, t in ipairs(moment.tables) do
      if t.corrects ~= false then
         options.fail(text, step_names.of(node), node.line, "a side table",
            "or give mill.table `corrects = false` to keep the value of the moment")
      end
   end
end

--- Whether a stage gives each row of its input as it is: latest() of rows with unique keys.
---@param node table
---@return boolean
local function passes_rows(node)
   local before = node.kind == "latest" and node.input.changes
   return before and not before.shares_keys and not node.windowed or false
end

---@param node table without an obstacle
---@param steps table[] those after it
---@param paths tidemill.TablePath[] is added to
---@return tidemill.TablePath[] paths
local function find_paths(node, steps, paths)
   if not node.changes then
      options.fail("join_latest: a union has both the rows of a table and the events of %s at %s. "
         .. "Put latest() after these events too", step_names.of(node), node.line)
   end
   node.is_optional = true
   if node.history then
      paths[#paths + 1] = { table = node, steps = steps }
      return paths
   elseif node.input and not node.stage then
      check_step(node)
      steps = { node, unpack(steps) }
   end
   for _, input in ipairs(inputs.of(node)) do find_paths(input, steps, paths) end
   return paths
end

--- The nearest stage that gives rows, and has no history.
---@param node table
---@return table? stage
function M.find_obstacle(node)
   if node.history or not node.changes then return nil end
   if node.stage and not passes_rows(node) then return node end
   for _, input in ipairs(inputs.of(node)) do
      local found = M.find_obstacle(input)
      if found then return found end
   end
end

--- The newest row of a key must be the last to expire.
---@param path tidemill.TablePath
---@param first table the node of the first table
local function check_path(path, first)
   local from, lists = path.table, 0
   if from.ttl ~= first.ttl then
      options.fail("join_latest: the tables of a union have different values of ttl. Give them the "
         .. "same, or give each a join_latest of its own")
   elseif not from.event then
      options.fail("join_latest: the rows of %s at %s have no time, so their versions cannot be "
         .. "placed among the events. They need event_time(); %s", step_names.of(from), from.line,
         from.time_advice or ("put it before " .. step_names.of(from)))
   end
   for _, step in ipairs(path.steps) do
      if assert(operators.of(step)).role == "flat" then lists = lists + 1 end
   end
   if #path.steps > STEPS_MAX or lists > LISTS_MAX then
      options.fail("join_latest: at most %d steps, and %d of them flat, may be between a table and "
         .. "the join. Combine some of them into one function", STEPS_MAX, LISTS_MAX)
   end
end

---@param node table
---@return table stream as far as stages.add_node needs one
local function stream_of(node) return { node = node, job = node.job } end

---@param input table
---@param step table
---@return table node
local function add_copy(input, step)
   local copy = {}
   for name, value in pairs(step) do copy[name] = value end
   for _, name in ipairs(INHERITED) do copy[name] = nil end
   stages.add_node(stream_of(input), copy)
   copy.line = step.line
   return copy
end

--- Add the nodes that give a table's versions in time order.
---@param path tidemill.TablePath
---@param number integer? of the path, if rows may share a key
---@param event table[] the event_time nodes of both sides
---@param history tidemill.History
---@return table stream
local function add_path(path, number, event, history)
   local events = history.events(path.table)
   inputs.keep_times(events)
   local stage = row_versions.node(path.table, history, number, event, not path.steps[1])
   local last = stages.add_node(stream_of(events), {
      kind = "open_version", title = "join_latest", keyed = true, is_optional = true,
      versions = stage,
   }).node
   for _, step in ipairs(path.steps) do last = add_copy(last, step) end
   local judged = history.may_be_late and stages.add_node(stream_of(events), {
      kind = "filter", title = "join_latest", keyed = true, is_optional = true,
      fn = history.may_be_late,
   }).node
   stage.inputs = { last, judged or events }
   return stages.add(stream_of(last), "with_state", "map_with_state", function() return stage end)
end

--- Like add_path, but it first fills the rows if the steps need that.
---@param path tidemill.TablePath
---@param number integer?
---@param event table[]
---@return table stream
---@return table<string, table> nodes of its stages, by the end of their names
local function add_stages(path, number, event)
   local history = path.table.history
   if not (path.steps[1] and history.fills_first) then
      local stream = add_path(path, number, event, history)
      return stream, { [".versions"] = stream.node.stands_for }
   end
   local filled = add_path({ table = path.table, steps = {} }, nil, event, history).node
   local stream = add_path(path, number, event,
      { events = function() return filled end, row = "V", remembers_ms = 0 })
   stream.node.stands_for.state_title = "join_latest.steps"
   return stream, { [".versions"] = filled.stands_for, [".steps"] = stream.node.stands_for }
end

--- Makes the `name_parts` of the join (api/stream.lua).
---@param parts table<string, table> nodes, by the end of their names
---@return fun(name: string, was: string?)
local function namer(parts)
   return function(name, was)
      for ending, node in pairs(parts) do
         node.name, node.was = name:sub(#ending - 64) .. ending,
            was and was:sub(#ending - 64) .. ending
      end
   end
end

--- Turn a table into events for join_latest: a key's row or a null, at each change.
---@param left table the node of the events, which have a time
---@param right table the node of the table
---@return table stream
---@return table fields for the join's node
function M.add(left, right)
   local paths, timed = find_paths(right, {}, {}), { left }
   for i, path in ipairs(paths) do
      check_path(path, paths[1].table)
      timed[i + 1] = path.table
   end
   local event, shares_keys = inputs.unite_events(timed), right.changes.shares_keys
   local streams, parts, awaits = {}, {}, false
   for i, path in ipairs(paths) do
      local stream, nodes = add_stages(path, shares_keys and i or nil, assert(event))
      for ending, node in pairs(nodes) do parts[ending .. (i > 1 and i or "")] = node end
      streams[i] = stream
      awaits = awaits or path.table.when_awaited ~= nil
   end
   local stream = streams[2] and streams[1]:union(unpack(streams, 2)) or streams[1]
   if shares_keys then
      stream = stages.add(stream, "with_state", "map_with_state", newest_row.node)
      parts[".newest"] = stream.node.stands_for
   end
   return stream, { reads_table = true, judged_input = 1, shares_keys = shares_keys,
      name_parts = namer(parts), awaited_side = awaits and 2 or nil }
end

return M
