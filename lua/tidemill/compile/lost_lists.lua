--- Warns of a change to a list of a view, which is lost. The analysis finds the change, and a
--- worker sees whether the operator reads that field from a view.
local captured = require "tidemill.compile.captured"
local doubts = require "tidemill.api.doubts"
local ignored = require "tidemill.api.ignored"
local views = require "tidemill.values.views"

local M = {}

M.CODE = "T119"

---@param change tidemill.ListChange
---@return string
function M.text_of(change)
   return ("this change of the list %q is lost, because each read of a record's field makes a new "
      .. "list; begin the function with e = mill.copy(e)"):format(change.field)
end

--- A field of two arguments may be changed in an accumulator, and read from a view. Only a function
--- that combines values gets two views.
---@param plan table
---@param combines boolean?
---@param change tidemill.ListChange
---@return boolean
local function is_watched(plan, combines, change)
   if change.is_ambiguous and not combines then return false end
   return not ignored.in_file(plan.files, M.CODE, change.path, change.line)
end

---@param plan table
---@param linker {control: table, summary_of: fun(f: any): tidemill.Summary}
function M.watch(plan, linker)
   local control, by_field, hooks = linker.control, {}, {}
   for id, operator in ipairs(plan.operators) do
      for _, f in ipairs(captured.functions_of(operator.node)) do
         local combines = operator.node.combine and f == operator.node.fn
         for _, change in ipairs(linker.summary_of(f):list_changes()) do
            by_field[change.field] = by_field[change.field] or {}
            if is_watched(plan, combines, change) then by_field[change.field][id] = change end
         end
      end
   end
   for field, changes in pairs(by_field) do
      hooks[field] = function()
         local change = changes[control.op]
         if not change then return end
         changes[control.op] = nil
         local text = ("%s:%d: %s (if it is meant, add -- lint: ignore %s)"):format(change.path,
            change.line, M.text_of(change), M.CODE)
         doubts.say(text, text)
      end
   end
   views.watch_lists(hooks)
end

return M
