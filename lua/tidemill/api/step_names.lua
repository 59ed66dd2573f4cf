--- What the nodes of a job are called. One step of a script may become several nodes, and messages
--- call each of them by that step. A node's `kind` is for the planner and the store.
---
---     title        the step, if that is not the node's kind
---     state_title  of a step's second state
---     stands_for   the stage whose rows the node gives. It has that stage's name
---     released_as  what programs know it as in the first edition, if that is not its title
local editions = require "tidemill.api.editions"

local M = {}

--- The step that the user wrote: "map".
---@param node table
---@return string
function M.of(node)
   local step = node.stands_for or node
   return step.title or step.kind
end

---@param word string
---@param node table
---@return string
local function label_with(word, node)
   return ("%s%s at %s"):format(word, node.name and (" %q"):format(node.name) or "", node.line)
end

--- The step with its name and line: 'map "clean" at job.lua:7'.
---@param node table
---@return string
function M.label(node) return label_with(M.of(node), node.stands_for or node) end

--- The label that 0.4.0 gave a node, if that was another: "cogroup of join at job.lua:8".
---@param node table
---@return string?
function M.released_label(node)
   local word = node.released_as or node.stands_for and node.kind
   return word and label_with(word, node) or nil
end

--- The label in JSON answers, dead letters and metrics, if it differs from that in messages.
---@param node table
---@return string?
function M.json_label(node)
   return not editions.silences("step_names", node.job) and M.released_label(node) or nil
end

--- What commands call a stage's state if it has no name.
---@param node table
---@return string
function M.of_state(node)
   return node.state_title or not node.released_as and node.title or node.kind
end

--- Whether a node only continues the step of the node before it.
---@param node table
---@return boolean
function M.continues(node)
   local input = node.input
   if node.stands_for or node.derived_name then return true end
   return node.title ~= nil and input ~= nil and not input.is_optional and input.line == node.line
      and M.of(input) == node.title
end

--- Mark a node that a step adds before its own.
---@param node table
---@param title string
---@param released_as string?
function M.precede(node, title, released_as)
   node.title, node.released_as, node.is_optional = title, released_as, true
end

return M
