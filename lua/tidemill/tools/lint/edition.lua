--- The lint rule of `--edition 2`: the lines of a script that v2 would treat differently.
local editions = require "tidemill.api.editions"

local M = {}

--- V201: another meaning. V202: a refusal.
---@param script table of tools/lint.lua
---@param report function
function M.differences(script, report)
   local edition = script.job.edition
   for _, finding in ipairs(edition.number ~= 2 and edition.findings or {}) do
      local text = editions.text_of(finding):gsub("`", "")
      report(finding.is_refusal and "V202" or "V201", script.place_of(finding),
         finding.is_refusal and "v2 refuses this: " .. text or text)
   end
end

return M
