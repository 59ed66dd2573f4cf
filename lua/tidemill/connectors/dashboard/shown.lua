--- What to_dashboard and to_metrics have in common: they show the newest row of each key.
local editions = require "tidemill.api.editions"
local stages = require "tidemill.api.stages"
local timing = require "tidemill.api.timing"

local M = {}

--- Whether a batch or window has the whole result (top), or only what has changed (running).
local function gives_whole_results(node)
   while node.input and (not node.stage or stages.of(node).passes_records) do node = node.input end
   if not node.stage then return node.inputs ~= nil and gives_whole_results(node.inputs[1]) end
   if node.reads_changes and node.windowed then
      local window = timing.window_of(node)
      return window ~= nil and window.kind ~= "session"
   end
   local gives_changes = stages.of(node).gives_changes
   if type(gives_changes) == "function" then return not gives_changes(node) end
   return not gives_changes
end

--- Whether the rows of a node stay until they are withdrawn, so that all of them are to be shown.
---@param node table
---@return boolean
function M.are_current(node)
   return node.changes ~= nil and not node.changes.is_released and not node.windowed
end

--- What a new output does if the dashboard is off. Only the first of a job says so.
---@param job table
---@return "say"|"nothing"|nil setting nil: it warns
function M.if_off(job)
   if not editions.silences("quiet_outputs") then return nil end
   for _, node in ipairs(job.nodes) do
      if node.output and (node.settings or {}).if_off then return "nothing" end
   end
   return "say"
end

--- The default of the option `keep`, for the rows of a node.
function M.keep(node)
   return not M.are_current(node) and gives_whole_results(node) and "newest" or "each"
end

return M
