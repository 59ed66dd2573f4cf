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
   local in_records, in_states = {}, {}
   for _, f in ipairs(captured.functions_of(node)) do
      for _, change in ipairs(summary_of(f):list_changes()) do
         if not ignored.in_file(plan.files, M.CODE, change.path, change.line) then
            table.insert(M.is_state(node, f, change.argument) and in_states or in_records, change)
         end
      end
   end
   return in_records, in_states
end

local ANY_FIELD = {}

--- Most states are tables, so a change of a state counts only once a state has been a view.
---@param plan table
---@param linker {control: table, summary_of: fun(f: any): tidemill.Summary}
function M.watch(plan, linker)
   local control, said = linker.control, {}
   local watched, waiting = {}, {} -- by operator
   local function add(id, changes, is_in_state)
      for _, change in ipairs(changes) do
         watched[id] = watched[id] or {}
         watched[id][change.field or ANY_FIELD] = { change = change, is_in_state = is_in_state }
      end
   end
   local function warn(by_field, key, field)
      local change, is_in_state = by_field[key].change, by_field[key].is_in_state
      local place = change.path .. ":" .. change.line
      by_field[key] = nil
      if said[place] then return end
      said[place] = true
      local text = ("%s: %s (if it is meant, add -- lint: ignore %s)"):format(place,
         M.text_of(field, is_in_state), M.CODE)
      doubts.say(text, text)
   end
   local hooks = {}
   function hooks.list(field)
      local by_field = watched[control.op]
      if not by_field then return end
      if by_field[field] then warn(by_field, field, field) end
      if by_field[ANY_FIELD] then warn(by_field, ANY_FIELD, field) end
   end
   function hooks.state()
      local id = control.op
      if not waiting[id] then return end
      add(id, waiting[id], true)
      waiting[id] = nil
   end
   for id, operator in ipairs(plan.operators) do
      local in_records, in_states = changes_of(plan, operator.node, linker.summary_of)
      add(id, in_records, false)
      waiting[id] = in_states[1] and in_states
   end
   views.watch((next(watched) or next(waiting)) and hooks or {})
end

return M
