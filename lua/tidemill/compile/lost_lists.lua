--- Warns of a change to a list of a view, which is lost. The analysis finds the change, and a
--- worker sees whether the operator reads that field from a view.
local captured = require "tidemill.compile.captured"
local doubts = require "tidemill.api.doubts"
local ignored = require "tidemill.api.ignored"
local views = require "tidemill.values.views"

local M = {}

M.CODE = "T119"

local IN_RECORD = "each read of a record's field makes a new list; begin the function with "
   .. "e = mill.copy(e)"
local IN_STATE = "the state is a record, and each read of its field makes a new list; change and "
   .. "store mill.copy of the state"

--- Warn of a line with this code.
---@param place {path: string, line: integer}
---@param problem string
---@param kind string? a line gets one warning of a kind; by default, one for each problem
function M.say(place, problem, kind)
   local text = ("%s:%d: %s (if it is meant, add -- lint: ignore %s)"):format(place.path,
      place.line, problem, M.CODE)
   doubts.say(kind and ("%s:%d: %s"):format(place.path, place.line, kind) or text, text)
end

---@param field string?
---@param is_in_state boolean?
---@return string
function M.text_of(field, is_in_state)
   return ("this change of the list %q is lost, because %s"):format(field or "[...]",
      is_in_state and IN_STATE or IN_RECORD)
end

--- Whether an argument of one of a node's functions is its state, or an accumulator.
---@param node table
---@param f function
---@param argument integer
---@return boolean
function M.is_state(node, f, argument)
   local acc = node.acc or {}
   if f == acc.add then return argument == 1 end
   return f == acc.merge or f == acc.result or f == node.fn and argument == node.state_argument
end

---@param plan table
---@param node table
---@param summary_of fun(f: any): tidemill.Summary
---@return tidemill.ListChange[] in_records
---@return tidemill.ListChange[] in_states
local function changes_of(plan, node, summary_of)
   local in_records, in_states, is_meant = {}, {}, ignored.of_lines(plan.files, M.CODE)
   for _, f in ipairs(captured.functions_of(node)) do
      for _, change in ipairs(summary_of(f):list_changes()) do
         if not is_meant(change.path, change.line) then
            table.insert(M.is_state(node, f, change.argument) and in_states or in_records, change)
         end
      end
   end
   return in_records, in_states
end

--- Warn of the changes that may be made to a list, and take them out.
---@param changes tidemill.ListChange[]
---@param field string of a view, from which the list was read
---@param is_in_state boolean
---@param said table<string, true> places
local function warn(changes, field, is_in_state, said)
   for i = #changes, 1, -1 do
      local change = changes[i]
      if (change.field or field) == field and not change.above[field] then
         local place = table.remove(changes, i).path .. ":" .. change.line
         if not said[place] then M.say(change, M.text_of(field, is_in_state)) end
         said[place] = true
      end
   end
end

--- Most states are tables, so a change of a state counts only once a state has been a view.
---@param plan table
---@param linker {control: table, summary_of: fun(f: any): tidemill.Summary}
function M.watch(plan, linker)
   local control, by_operator, said, hooks = linker.control, {}, {}, {}
   for id, operator in ipairs(plan.operators) do
      local in_records, in_states = changes_of(plan, operator.node, linker.summary_of)
      by_operator[id] = (in_records[1] or in_states[1])
         and { in_records = in_records, in_states = in_states, has_view = false }
   end
   function hooks.list(field)
      local own = by_operator[control.op]
      if not own then return end
      warn(own.in_records, field, false, said)
      if own.has_view then warn(own.in_states, field, true, said) end
   end
   function hooks.state()
      local own = by_operator[control.op]
      if own then own.has_view = true end
   end
   views.watch(next(by_operator) and hooks or {})
end

return M
