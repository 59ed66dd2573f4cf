--- The order that a join in time gives its pairs: by their time, or as they are completed
--- (position_of_pair in engine/operators/joins/joins.c). The stages after the join decide.
local inputs = require "tidemill.api.inputs"
local rooms = require "tidemill.api.rooms"

local M = {}

---@param node table
---@return "arrival"|"time"|nil order nil: it has no order of its own
local function order_of(node)
   if not node.stage then return nil end
   local has_timed_windows = node.window and not node.window.is_by_batch
   if node.is_by_time or node.orders_by_time or node.joins_latest or has_timed_windows then
      return "time"
   end
   if rooms.depends_on(rooms.METHODS.Stream[node.kind] or {}) == "batches" then return nil end
   return rooms.goes_by_arrival(node) and "arrival" or nil
end

--- Whether a node gets pairs of a join in the order that the join has given them.
---@param node table
---@param join table
---@return boolean
local function gets_pairs(node, join)
   local _, before = inputs.up_to({ inputs = inputs.of(node) }, order_of)
   return before[join] == true
end

--- The stages that get the pairs of a join in its order: the first one of each kind.
---@param join table
---@return { arrival: table?, time: table?, any: table? }
function M.readers(join)
   local first = {}
   for _, node in ipairs(join.job.nodes) do
      if node.stage and gets_pairs(node, join) then
         local order = order_of(node) or "any"
         first[order] = first[order] or node
      end
   end
   return first
end

return M
