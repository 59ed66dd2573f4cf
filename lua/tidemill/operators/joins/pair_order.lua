--- The order that a join in time gives its pairs: by their time, or as they are completed
--- (position_of_pair in engine/operators/joins/joins.c). The stages after the join decide.
local editions = require "tidemill.api.editions"
local inputs = require "tidemill.api.inputs"
local rooms = require "tidemill.api.rooms"
local step_names = require "tidemill.api.step_names"

local M = {}

local MIXED = "%s: %s: %s at %s takes the pairs as they arrive, so their ties in %s at %s depend "
   .. "on how the input is split into files. Write the join once for each of the two"

---@param node table
---@return "arrival"|"time"|nil order nil: it passes its records on in the order that they have
local function order_of(node)
   if not node.stage then return nil end
   local has_timed_windows = node.window and not node.window.is_by_batch
   if node.is_by_time or node.orders_by_time or has_timed_windows then return "time" end
   return rooms.goes_by_arrival(node) and "arrival" or nil
end

--- Whether a node gets pairs of a join in the order that the join has given them.
---@param node table
---@param join table
---@return boolean
local function gets_pairs(node, join)
   local list, seen = { node }, {}
   for _, one in ipairs(list) do
      for _, input in ipairs(one.inputs or { one.input }) do
         if input == join then return true end
         list[#list + 1] = not (seen[input] or order_of(input)) and input or nil
         seen[input] = true
      end
   end
   return false
end

--- The two orders differ only for a pair whose records are in one partition.
---@param join table
---@return boolean
local function sides_share_source(join)
   local is_left = {}
   for _, source in ipairs(inputs.find(join.inputs[1], "source")) do is_left[source] = true end
   for _, source in ipairs(inputs.find(join.inputs[2], "source")) do
      if is_left[source] then return true end
   end
   return false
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

--- A pair has one position, so it cannot serve both orders.
---@param join table
function M.review(join)
   local first = M.readers(join)
   if not (first.arrival and first.time and sides_share_source(join)) then return end
   editions.warn(join.job, "pair_orders", MIXED:format(join.line, step_names.of(join),
      step_names.of(first.arrival), first.arrival.line, step_names.of(first.time), first.time.line),
      join)
end

return M
