--- Warns of a timer that falls into an open window before map_with_state. It then fires before the
--- result of that window, which may have a record that came in time.
local caller = require "tidemill.api.caller"
local collections = require "tidemill.values.collections"
local doubts = require "tidemill.api.doubts"
local inputs = require "tidemill.api.inputs"
local step_names = require "tidemill.api.step_names"
local summary = require "tidemill.analysis.summary"

local M = {}

local TEXT = "map_with_state: a result of %s has the time of its window's end. So a timer or "
   .. "timeout can fire before the result with a record that came in time. Put map_with_state "
   .. "before the window%s. If that does not matter, add -- lint: ignore T114"

---@param node table
---@return boolean?
local function closes_windows(node) return node.window and node.window.emit ~= "update" end

---@param node table
---@return table[]
local function time_givers(node) return closes_windows(node) and {} or inputs.timed_of(node) end

--- The stage whose closed windows give a node's records their times.
---@param node table
---@return table? stage nil if some records have other times
function M.find_windows(node)
   local found
   for _, giver in ipairs((collections.reached({ node }, time_givers))) do
      if closes_windows(giver) then
         found = giver
      elseif not inputs.of(giver)[1] then
         return nil
      end
   end
   return found
end

--- Whether a timer that is so long after a result comes just after a later one.
---@param window table
---@param ms number
---@return boolean
local function is_in_step(window, ms)
   return ms <= 0 or window.kind ~= "session" and ms % window.slide == 0
end

---@param stage table
---@return string
local function text_of(stage)
   return TEXT:format(step_names.label(stage),
      stage.window.kind == "session" and "" or ", or wait for whole windows from state.time")
end

--- Warn at the start of the option timeout of the step that is being added.
---@param input table of that step
---@param timeout_ms number?
function M.check_timeout(input, timeout_ms)
   if not timeout_ms then return end
   local stage = M.find_windows(input)
   if not stage or is_in_step(stage.window, timeout_ms) then return end
   doubts.at_start({ job = input.job, line = caller.line() }, text_of(stage))
end

--- A timer at the start of a window, such as midnight, misses only the records of that moment. That
--- matters if the function counts from their times.
---@param node table of map_with_state
---@return boolean
local function reads_time_field(node)
   local read = {}
   for _, field in ipairs((summary.of(node.fn):fields_read(2))) do
      read[field.path[#field.path]] = true
   end
   for _, event in ipairs(node.event) do
      if not event.field or read[event.field] then return true end
   end
   return false
end

--- Make the function to which State:wake_at gives its timer.
---@param plan table
---@param node table of map_with_state
---@return (fun(timer_ms: number?, call_ms: number))? check
function M.watch(plan, node)
   local stage = node.is_by_time and node.has_timers and node.input and M.find_windows(node.input)
   if not stage or doubts.is_ignored(plan, node.line) then return nil end
   local window, is_said, may_tie = stage.window, false, reads_time_field(node)
   return function(timer_ms, call_ms)
      if is_said or not timer_ms or is_in_step(window, timer_ms - call_ms) then return end
      if not may_tie and is_in_step(window, timer_ms - call_ms - 1) then return end
      is_said = true
      doubts.say("early timer at " .. node.line, node.line .. ": " .. text_of(stage))
   end
end

return M
