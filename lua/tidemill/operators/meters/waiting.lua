--- Warns if the default of max_gap delays short windows, or what reads them, by more than a window.
--- A node's `waits_for_gap` is the stage of readings before it that has not been warned of.
local editions = require "tidemill.api.editions"
local options = require "tidemill.api.options"
local step_names = require "tidemill.api.step_names"
local together = require "tidemill.operators.meters.together"
local units = require "tidemill.api.units"

local M = {}

function M.install() end

---@param node table of readings
---@param window table
---@return boolean
local function has_long_default(node, window)
   for _, series in ipairs(node.holds and not window.unit and node.series or {}) do
      if not series.max_gap and series.gap_ms == node.holds then
         return window.slide < node.holds
      end
   end
   return false
end

--- Pass `waits_for_gap` on.
---@param node table
---@return any whether the node's rows wait for the watermark
local function follow(node)
   local input = node.input
   if input and input.series then
      node.waits_for_gap = has_long_default(input, node.window) and input or nil
      return node.window.kind == "sliding"
   end
   for _, one in ipairs(node.inputs or { input }) do
      node.waits_for_gap = node.waits_for_gap or one.event and one.waits_for_gap
   end
   return node.is_by_time or node.window and node.window.emit ~= "update"
end

---@param node table
function M.inherit(node)
   together.check(node)
   local waits = follow(node)
   local from = node.waits_for_gap
   if from and waits then
      node.waits_for_gap = nil
      editions.warn(from.job, "long_default_gap", ("%s%s: its rows come %s after their time, since "
         .. "%s may wait that long for a key's next reading; give it a max_gap that fits your "
         .. "readings"):format(options.where(), step_names.of(node),
         units.format_duration(from.holds),
         from.series[1].kind))
   end
end

return M
