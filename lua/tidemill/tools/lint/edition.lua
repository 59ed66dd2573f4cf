--- The lint rule of `--edition 2`: the lines of a script that v2 would treat differently.
local editions = require "tidemill.api.editions"

local M = {}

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
