--- Warns of the functions of a script that change a captured variable, or a table in one. Each
--- worker has its own captured variables, so such a function sees only some of the records, and
--- loses what it collected in a crash.
local summary = require "tidemill.analysis.summary"

local M = {}

---@alias tidemill.IsState fun(f: function, global: string): boolean

--- The first change of each variable that a call of a function may make. An assignment to a global
--- is mostly a `local` that was forgotten, so it counts only if it keeps state.
---@param f any
---@param is_state tidemill.IsState
---@return tidemill.OuterChange[]
function M.find(f, is_state)
   local found, seen = {}, {}
   for _, change in ipairs(summary.of(f):effects().outer) do
      local may_be_local = change.is_global and change.how == "assigns to"
      if not seen[change.place] and (not may_be_local or is_state(f, change.name)) then
         found[#found + 1], seen[change.place] = change, true
      end
   end
   return found
end

---@param change {how: string, name: string}
---@param place string? to say after the variable
---@return string
function M.text_of(change, place)
   return ("%s the captured variable %q%s: each worker has its own copy, and a crash loses it; "
      .. "keep state with map_with_state"):format(change.how, change.name,
      place and (" (%s)"):format(place) or "")
end

--- The functions that workers call for a node, always in the same order. The `fn` of an output runs
--- in one place.
---@param node table
---@return function[]
function M.functions_of(node)
   local list, seen = {}, {}
   local function add(f)
      if type(f) ~= "function" or seen[f] then return end
      list[#list + 1], seen[f] = f, true
   end
   add(not node.output and node.fn)
   for _, name in ipairs { "inverse", "filter", "migrate", "migrate_back" } do add(node[name]) end
   add((node.window or {}).place)
   for _, f in ipairs(node.row_readers or {}) do add(f) end
   for _, f in ipairs(node.other_fns or {}) do add(f) end
   for _, part in ipairs(node.parts or {}) do add(part.fn) end
   for _, name in ipairs { "create", "init", "add", "merge", "result" } do
      add((node.acc or {})[name])
   end
   return list
end

--- Call visit(change, operator, f) for the changes of all functions of a plan.
---@param plan table
---@param is_state tidemill.IsState
---@param visit fun(change: tidemill.OuterChange, operator: table, f: function)
function M.each(plan, is_state, visit)
   for _, operator in ipairs(plan.operators) do
      for _, f in ipairs(M.functions_of(operator.node)) do
         for _, change in ipairs(M.find(f, is_state)) do visit(change, operator, f) end
      end
   end
end

---@param change tidemill.OuterChange
---@param operator table
---@param f function
---@return string
function M.warning_of(change, operator, f)
   local is_near = debug.getinfo(f, "S").source:sub(2) == change.path
   local place = (is_near and "line " or change.path .. ":") .. change.line
   return operator.label .. " " .. M.text_of(change, place)
end

--- Warnings for all functions of a plan.
---@param plan table
---@param is_state tidemill.IsState
---@return string[]
function M.warnings(plan, is_state)
   local warnings = {}
   M.each(plan, is_state, function(...) warnings[#warnings + 1] = M.warning_of(...) end)
   return warnings
end

return M
