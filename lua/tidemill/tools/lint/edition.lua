--- The lint rule of `--edition 2`: the lines of a script that v2 would treat differently.
local editions = require "tidemill.api.editions"
local lineage = require "tidemill.compile.lineage"
local moments = require "tidemill.api.moments"
local readings = require "tidemill.compile.readings"

local M = {}

--- Add the findings about computed keys, which only the lineage shows.
---@param plan table
function M.trace_keys(plan)
   local traced = lineage.new(plan)
   for _, stage in ipairs(plan.stages) do readings.of(traced, stage.node) end
end

--- Add the findings about functions that read the time.
---@param plan table
function M.trace_clock(plan)
   for _, operator in ipairs(plan.operators) do
      local node = operator.node
      if moments.of_step(node).reads_clock then editions.follows("one_clock", node) end
   end
end

--- V201: another meaning. V202: a refusal.
---@param script table of tools/lint.lua, with the `findings` of v2
---@param report function
function M.differences(script, report)
   for _, finding in ipairs(script.findings) do
      local text = editions.text_of(finding):gsub("`", "")
      report(finding.is_refusal and "V202" or "V201", script.place_of(finding),
         finding.is_refusal and "v2 refuses this: " .. text or text)
   end
end

return M
