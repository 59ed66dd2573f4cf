--- Whether the rows of a window must come in one batch. A tumbling window can give each key's row
--- as soon as it is complete, but what follows must not depend on the batch that it comes in.
local options = require "tidemill.api.options"
local step_names = require "tidemill.api.step_names"
local units = require "tidemill.api.units"

local M = {}

local IN_ANY_ORDER = {
   avg = true, count = true, distinct = true, max = true, min = true, sum = true,
}

---@param node table
---@return table[] the nearest stages before it
local function stages_before(node)
   local time_order = require "tidemill.operators.state.time_order"
   return time_order.stages_before({ inputs = node.inputs, input = node.input }, {})
end

--- Whether a stage gives the same rows, in whatever order and batches its records come on time.
---@param node table
---@return boolean
local function takes_any_order(node)
   if not node.window or node.changes then return false end
   for _, part in ipairs(node.parts or { { kind = node.elements or node.combine } }) do
      if not IN_ANY_ORDER[part.kind] then return false end
   end
   return true
end

---@param window_node table
---@param plan table
---@return boolean
function M.is_needed(window_node, plan)
   for _, stage in ipairs(plan.stages) do
      for _, before in ipairs(takes_any_order(stage.node) and {} or stages_before(stage.node)) do
         if before == window_node then return true end
      end
   end
   return false
end

--- By how much the watermark after a node is lowered.
---@param node table
---@param seen table<table, number> the answers so far; gets the node's
---@return number ms
local function delay_of(node, seen)
   if not seen[node] then
      local most = 0
      for _, input in ipairs(node.event and (node.inputs or { node.input }) or {}) do
         most = math.max(most, delay_of(input, seen))
      end
      seen[node] = most + (node.holds or 0)
   end
   return seen[node]
end

--- Refuse to combine, batch by batch, results of windows that max_gap makes close apart.
---@param node table
function M.check(node)
   if not (node.combines_batch and node.windowed) then return end
   local seen, least, most = {}, math.huge, 0
   for _, stage in ipairs(stages_before(node)) do
      local delay = delay_of(stage, seen)
      least, most = math.min(least, delay), math.max(most, delay)
   end
   for before in pairs(least < most and seen or {}) do
      if before.series then
         options.fail("%s: only values of the same batch are joined, and some of these windows "
            .. "close %s after the others, since they wait for max_gap. Put the aggregates into "
            .. "one summarize, or write :latest() after both streams and join those",
            step_names.of(node), units.format_duration(most - least))
      end
   end
end

return M
