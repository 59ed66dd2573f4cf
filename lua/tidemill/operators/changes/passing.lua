--- Leads changing rows through a stage that knows only events, such as lookup:
---
---     changing rows ─► changes ─► the stage ─► latest ─► changing rows
---
--- Between them the key of a row is the list {the stage's key, its own key, its id, whether it is
--- withdrawn}. A key that is missing is false.
local caller = require "tidemill.api.caller"
local inference = require "tidemill.operators.changes.inference"
local latest = require "tidemill.operators.changes.latest"
local rows = require "tidemill.operators.changes.rows"
local shown = require "tidemill.operators.changes.shown"
local step_names = require "tidemill.api.step_names"

local M = {}

local SHARED = { "job", "line", "every", "windowed" }

---@param node table
---@param like table the stage
---@param base string
---@return table node
local function complete(node, like, base)
   for _, name in ipairs(SHARED) do node[name] = like[name] end
   node.kind, node.keeps_place = "current_rows", true
   node.title, node.released_as = step_names.of(like), "current_rows of " .. like.kind
   node.derived_from, node.derived_name = base, shown.derived_name(like.job, base)
   node.event, node.only_frees = inference.time_of(like), true
   node.keeps_time = node.event ~= nil
   return node
end

--- Put a stage after changing rows with keys of their own, which gives each key a lasting id.
---@param input table
---@param name string of the step that needs it
---@return table node
function M.with_lasting_ids(input, name)
   local node = shown.latest_of(input)
   node.input, node.changes.closed_in = input, input.changes.closed_in
   local like = setmetatable({ kind = name, title = name }, { __index = input })
   complete(node, like, "keys of " .. name)
   node.line = nil
   return node
end

--- The two stages with nothing between them, for a step that works in the second. That one is the
--- step's own, and the first is derived for it.
---@param input table the node with the changing rows
---@param name string of the step
---@param key_of function as for M.wrap
---@return table before
---@return table after without its kind
function M.around(input, name, key_of)
   inference.need_withdrawals(input)
   inference.doubt_lost_windows({ job = input.job, line = caller.line() }, name, input, true)
   local like = setmetatable({ kind = name, title = name }, { __index = input })
   local before = complete({
      stage = "changes", reads_changes = true, input = input, keyed = true, key_of = key_of,
   }, like, "rows before " .. name)
   before.line = nil
   local node = latest.node(before)
   node.stage, node.keyed, node.unwraps, node.orders_by_time = "latest", input.keyed, true, false
   node.changes, node.expires, node.is_table = inference.unite { input }, nil, nil
   node.changes.is_plain, node.changes.is_released, node.changes.awaits = false, false, nil
   if node.changes.expire_in then node.changes.undone_by = name end
   if node.windowed then rows.expire_windows(node, node.changes.for_ms) end
   return before, node
end

--- Put the two stages around one that the job has. Its readers hold its table, so that table
--- becomes the last of the three, and the stage moves to a new one.
---@param node table the stage
---@param key_of function makes the first two elements of the key, as `key_of` of a target does
---@return table stage
function M.wrap(node, key_of)
   inference.need_withdrawals(node.input) -- first, as it may give this node another id
   inference.doubt_lost_windows(node, step_names.of(node), node.input, true)
   local stage, changes = {}, node.changes
   for name, value in pairs(node) do stage[name], node[name] = value, nil end
   local before = complete({
      stage = "changes", reads_changes = true, input = stage.input, keyed = true, key_of = key_of,
      computes = { stage.fn },
   }, stage, "rows before " .. stage.kind)
   for name, value in pairs(latest.node(before)) do node[name] = value end
   complete(node, stage, "rows after " .. stage.kind)
   node.stage, node.input, node.id, node.stands_for = "latest", stage, stage.id, stage
   node.keyed, node.event, node.row_time = stage.keyed, stage.event, stage.row_time
   node.unwraps, node.orders_by_time, node.changes, node.expires = true, false, changes, nil
   changes.is_plain = false
   if node.windowed then rows.expire_windows(node, changes.for_ms) end
   stage.input, stage.keyed, stage.event = before, true, before.event
   stage.changes, stage.row_time, stage.pass_withdrawals = nil, nil, nil
   local nodes = node.job.nodes
   table.insert(nodes, node.id, stage)
   table.insert(nodes, node.id, before)
   for id, moved in ipairs(nodes) do moved.id = id end
   return stage
end

return M
