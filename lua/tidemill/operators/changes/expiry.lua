--- Warns of a long `ttl` whose expiries change later results.
---
--- A short ttl is how a script says "recently". A long one is mostly meant to free state, and its
--- author expects totals to stay, and no notice to go out.
local caller = require "tidemill.api.caller"
local doubts = require "tidemill.api.doubts"
local inputs = require "tidemill.api.inputs"
local step_names = require "tidemill.api.step_names"

local M = {}

local LONG_MS = 24 * 3600 * 1000
local TEXT = "%s: when its ttl expires a row, that counts as a deletion, so %s. To keep all "
   .. "results, remove ttl. To free old rows too, give each record the event time at which its row "
   .. 'began, and keep the rows in :tumbling("1d", { emit = "update", correct_for = "7d" }) with '
   .. "last() or top(). If the deletion is meant, add -- lint: ignore T114"

--- A later aggregate has had its own warning. latest() of changing rows asks for the deletions.
---@param node table
---@return boolean
local function ends_way(node)
   return not node.changes or node.window ~= nil or node.is_producer == true
end

--- Other messages give `updates():latest { ttl = }` as the way to withdraw old results.
---@param node table
---@return boolean
local function is_advised(node) return node.kind == "latest" and node.input.kind == "updates" end

---@param window table
---@return number ms after a row's time, its result is final
local function final_ms_of(window) return (window.correct_for or math.huge) + (window.size or 0) end

--- Warn once of each stage with a long ttl before the step that is being added.
---@param input table of that step
---@param effect string what the step does about a deletion; %s is its line
---@param window table? of that step
---@return true? expires_late a row may expire after its window has become final
function M.doubt(input, effect, window)
   local final_ms = final_ms_of(window or {})
   local expires_late
   for _, node in ipairs((inputs.up_to(input, ends_way))) do
      local ttl = node.changes and not node.reads_changes and node.ttl or 0
      if ttl >= final_ms then
         expires_late = true
      elseif ttl >= LONG_MS and not (node.is_ttl_doubted or is_advised(node)) then
         node.is_ttl_doubted = true
         doubts.at_start(node, TEXT:format(step_names.of(node), effect:format(caller.line())))
      end
   end
   return expires_late
end

return M
