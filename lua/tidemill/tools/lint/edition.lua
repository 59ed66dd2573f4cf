--- The lint rule of `--edition 2`: the lines of a script that v2 would treat differently.
local bytecode = require "tidemill.analysis.bytecode"
local editions = require "tidemill.api.editions"
local lineage = require "tidemill.compile.lineage"
local readings = require "tidemill.compile.readings"

local M = {}

--- Add the findings about computed keys, which only the lineage shows.
---@param plan table
function M.trace_keys(plan)
   local traced = lineage.new(plan)
   for _, stage in ipairs(plan.stages) do readings.of(traced, stage.node) end
end

--- Add a finding for each function that may expect the `type` of a record to be "cdata".
---@param script table of tools/lint.lua
function M.find_type_tests(script)
   for _, f in ipairs(script.functions) do
      if bytecode.has_constant(f, "cdata") then
         local info = debug.getinfo(f, "S")
         editions.follows("type_of_records",
            { job = script.job, line = ("%s:%d"):format(info.short_src, info.linedefined) })
      end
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
