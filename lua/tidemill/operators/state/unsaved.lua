--- Warns when a call of map_with_state has changed the table of its state without update().
local C = require("tidemill.abi").C
local doubts = require "tidemill.api.doubts"
local ignored = require "tidemill.api.ignored"
local pack = require("tidemill.values.values").pack

local M = {}

local BYTES_PER_CALL = 1024 -- that are compared, on average; so a large state is only sampled

local CHANGED = "changes the table from state:get() and does not call state:update, so the change "
   .. "is lost; call state:update on that path, or change a mill.copy"
local NEVER = "reads its state and does not call state:update anywhere, so a new key never gets "
   .. "one; call state:update with the new state"
local IN_DOUBT = "may change its default for a missing state on a path that does not call "
   .. "state:update, and such a change is lost; call state:update on that path"

---@param problem string
---@param label string
local function warn(problem, label)
   local text = ("%s: its function %s (if it is meant, add -- lint: ignore T119 to the function's "
      .. "first line)"):format(label, problem)
   doubts.say(text, text)
end

--- Make the check for the calls that have read a table, and have not updated it.
---@param label string of the operator
---@param buffer ffi.cdata* for scratch
---@param state_of fun(group: table): any
---@return fun(group: table, value: table)
function M.make(label, buffer, state_of)
   local is_said, debt = false, 0

   ---@return number? hash nil if the value cannot be stored
   local function hash_of(value)
      C.mill_buffer_clear(buffer)
      if not pcall(pack, buffer, value) then return nil end
      return (C.mill_hash(C.mill_buffer_data(buffer), C.mill_buffer_size(buffer)))
   end

   return function(group, value)
      debt = debt - BYTES_PER_CALL
      if is_said or debt > 0 then return end
      local stored, hash = group.state, hash_of(value)
      debt = stored.len
      if hash == C.mill_hash(stored.ptr, stored.len) then return end
      if hash == hash_of(state_of(group)) then return end -- equal tables may be stored differently
      is_said = true
      warn(CHANGED, label)
   end
end

--- Whether a function gets its state, and can reach no call of update().
---@param known tidemill.Summary
---@param argument integer
---@return boolean
local function never_updates(known, argument)
   return known:reads_member(argument, "get") and not known:may_reach_text("update")
end

--- Like M.make, for an operator. A function that never updates has no state to compare with, so it
--- gets the warning at once.
---@param linker table
---@param node table
---@return (fun(group: table, value: table))? check nil if a comment says that the loss is meant
---@return function? check_missing for the calls that have found no state, and have stored none
function M.watch(linker, node)
   local plan, info = linker.plan, debug.getinfo(node.fn, "S")
   if ignored.of_lines(plan.files, "T119")(info.source:sub(2), info.linedefined) then return nil end
   local label, known = plan.operators[node.id].label, linker.summary_of(node.fn)
   local check, is_said = M.make(label, linker.value, linker.runtime.state_of), false
   if not node.initial and never_updates(known, node.state_argument) then
      warn(NEVER, label)
   elseif known:may_lose_default(node.state_argument) then
      return check, function()
         if not is_said then warn(IN_DOUBT, label) end
         is_said = true
      end
   end
   return check
end

return M
