--- Makes the steps of a job visible, for `tidemill peek`, `trace` and `past`: each stream that is
--- wanted also gets an output, whose rows are captured.
local graph = require "tidemill.compile.graph"
local rooms = require "tidemill.api.rooms"
local step_names = require "tidemill.api.step_names"
local stream = require "tidemill.api.stream"

local M = {}

--- The prefix of the names of these outputs. The number of the step's node follows it.
M.PREFIX = "step-"

--- The prefix of `wanted` if it must match only one step. The name of that step's output ends with
--- the shape of its rows in place of a number: "records", "pairs" or "windows".
M.ONE = "one:"

--- As ONE, but all changing rows are shown as changes, so the first batch has all current rows.
M.CURRENT = "current:"

--- Follows the shape if the rows are those of changes(), from which the current rows can be made.
M.CHANGES = "-changes"

--- Whether the script is loaded to read a state for `tidemill attach`. Then it prints nothing, and
--- its lookups ask no server.
---@param wanted string?
---@return boolean
function M.is_question(wanted) return wanted ~= nil and wanted:sub(1, #M.CURRENT) == M.CURRENT end

--- The step of the script whose rows a node gives. The planner's own stages are no steps.
---@param node table
---@return table
function M.step_of(node)
   if not node.derived_name then return node end
   return node.stands_for or M.step_of(node.input)
end

local function is_wanted(node, wanted)
   if node.output then return false end
   if wanted == "#" .. node.id then return true end
   if wanted == "" or node.name == wanted or node.kind == wanted then return true end
   if step_names.released_label(node) == wanted then return true end
   return not (node.is_optional and node.title or step_names.continues(node))
      and (step_names.of(node) == wanted or graph.label(node) == wanted)
end

---@param node table
---@return "records"|"pairs"|"windows"
function M.shape_of(node)
   return node.windowed and "windows" or node.keyed and "pairs" or "records"
end

--- The node whose rows the step's readers get. A method may add nodes after its stage, such as the
--- one that turns an emitted list into rows.
---@param job table
---@param step table
---@return table
function M.last_node(job, step)
   local last = step
   for _, node in ipairs(job.nodes) do
      if (node.gives_for or node.stands_for) == step then last = node end
   end
   return last
end

--- Find the only step that matches. A match by name wins over a match by kind.
local function find_one(nodes, wanted)
   local found, labels = nil, {}
   for _, node in ipairs(nodes) do
      if node.name == wanted then return node.output and M.step_of(node.input) or node end
      if is_wanted(node, wanted) and not (found and node.gives_for == found) then
         found, labels[#labels + 1] = node, graph.label(node)
      end
   end
   if #labels > 1 then
      error(("the job has %d steps %q; write one of: %s"):format(#labels, wanted,
         table.concat(labels, ", ")), 0)
   end
   return found
end

--- Returns the steps that lead to an output. Other nodes do not run, and showing them would change
--- the job's sources.
---@param job table
---@return table[] nodes
---@return table givers by step, the planner's node that gives its rows, if there is one
local function running_nodes(job)
   local nodes, givers, needed = {}, {}, graph.find_needed(job)
   for _, node in ipairs(job.nodes) do
      local is_step = not (node.derived_name or node.is_inner or node.gives_for)
      if needed[node] and is_step then nodes[#nodes + 1] = node end
      if node.gives_for then givers[node.gives_for] = node end
      if node.derived_name and node.stands_for then givers[node.stands_for] = node end
   end
   return nodes, givers
end

--- Give a node an output. Of changing rows it gets the new versions, so the job needs no stage for
--- withdrawals. A fork that runs the past of one step may have such a stage.
---@param node table
---@param id integer? of the step; nil: it is the only one
---@param wants_current boolean?
local function show(node, id, wants_current)
   local shown, changes, name = stream.new(node), node.changes, id or M.shape_of(node)
   if changes and not id and (wants_current or not changes.is_released) then
      shown, name = shown:changes():named("changes-of-a-step"), name .. M.CHANGES
   end
   local output = rooms.code_of(rooms.METHODS.Stream.to_stdout)()
   output.kind, output.output, output.shows_versions, output.is_step = "to_stdout", true, true, true
   if wants_current then output.settings = { keeps_decimals = true } end
   stream.add(shown, output):named(M.PREFIX .. name)
end

local function refuse(nodes, wanted)
   local names, seen = {}, {}
   for _, node in ipairs(nodes) do
      local name = not node.output and not node.stands_for and (node.name or step_names.of(node))
      if name and not seen[name] then names[#names + 1], seen[name] = name, true end
   end
   error(("the job has no step %q; it has: %s"):format(wanted, table.concat(names, ", ")), 0)
end

--- @param wanted string a step's name, kind or label, or "#" and its node's number; "" for all
function M.add(job, wanted)
   local count, nodes, givers = 0, running_nodes(job)
   local current = wanted:match("^" .. M.CURRENT .. "(.*)$")
   local only = current or wanted:match("^" .. M.ONE .. "(.*)$")
   -- Windows without an aggregate give nothing yet, so `show` fails for them.
   if only then
      local step = find_one(nodes, only)
      if step and pcall(show, M.last_node(job, step), nil, current ~= nil) then return end
      refuse(nodes, only)
   end
   for _, node in ipairs(nodes) do
      if is_wanted(node, wanted) and pcall(show, givers[node] or node, node.id) then
         count = count + 1
      end
   end
   if count == 0 then refuse(nodes, wanted) end
end

return M
