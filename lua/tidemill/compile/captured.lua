--- Warns of the functions of a script that change a captured variable, or a table in one. Each
--- worker has its own captured variables, so such a function sees only some of the records, and
--- loses what it collected in a crash.
local summary = require "tidemill.analysis.summary"

local M = {}

--- The first change of each variable that a call of a function may make. An assignment to a global
--- is left out: it is mostly a `local` that was forgotten.
---@param f any
---@return tidemill.OuterChange[]
function M.find(f)
   local found = {}
   for _, change in ipairs(summary.of(f):effects().outer) do
      if not (change.is_global and change.how == "assigns to") then found[#found + 1] = change end
   end
   return found
end

---@param change tidemill.OuterChange
---@param place string? to say after the variable
---@return string
function M.text_of(change, place)
   return ("%s the captured variable %q%s: each worker has its own copy, and a crash loses it; "
      .. "keep state with map_with_state"):format(change.how, change.name,
      place and (" (%s)"):format(place) or "")
end

--- The functions that workers call for a node, always in the same order. An output's function runs
--- in one place.
---@param node table
---@return function[]
function M.functions_of(node)
   local list, seen = {}, {}
   local function add(f)
      if type(f) ~= "function" or seen[f] or node.output then return end
      list[#list + 1], seen[f] = f, true
   end
   add(node.fn)
   add(node.inverse)
   for _, f in ipairs(node.other_fns or {}) do add(f) end
   for _, part in ipairs(node.parts or {}) do add(part.fn) end
   for _, name in ipairs { "init", "add", "merge", "result" } do
      add((node.acc or {})[name])
   end
   return list
end

--- Call visit(change, operator, f) for the changes of all functions of a plan.
---@param plan table
---@param visit fun(change: tidemill.OuterChange, operator: table, f: function)
function M.each(plan, visit)
   for _, operator in ipairs(plan.operators) do
      for _, f in ipairs(M.functions_of(operator.node)) do
         for _, change in ipairs(M.find(f)) do visit(change, operator, f) end
      end
   end
end

---@param change tidemill.OuterChange
---@param operator table
---@param f function
---@return string
local function warning_of(change, operator, f)
   local is_near = debug.getinfo(f, "S").source:sub(2) == change.path
   local place = (is_near and "line " or change.path .. ":") .. change.line
   return operator.label .. " " .. M.text_of(change, place)
end

--- The tables that a plan's functions only may change, each with the warning for the case that they
--- do. A variable that is known to change is left out: that is reported, or allowed as a cache.
---@param plan table
---@return table<table, string>
function M.doubted(plan)
   local found, is_known, warnings = {}, {}, {}
   for _, operator in ipairs(plan.operators) do
      for _, f in ipairs(M.functions_of(operator.node)) do
         local effects = summary.of(f):effects()
         for _, change in ipairs(effects.outer) do is_known[change.name] = true end
         for t, change in pairs(effects.doubted) do found[t] = { change, operator, f } end
      end
   end
   for t, where in pairs(found) do
      if not is_known[where[1].name] then warnings[t] = warning_of(unpack(where)) end
   end
   return warnings
end

--- Warnings for all functions of a plan.
---@param plan table
---@return string[]
function M.warnings(plan)
   local warnings = {}
   M.each(plan, function(...) warnings[#warnings + 1] = warning_of(...) end)
   return warnings
end

return M
