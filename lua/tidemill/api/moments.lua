--- What the functions of a step read of the *moment*, beside their row: the clock and side tables.
--- Changing rows must be computed again when that changes (compile/following.lua).
local environment = require "tidemill.api.environment"
local field_names = require "tidemill.api.field_names"
local library = require "tidemill.analysis.library"
local summary = require "tidemill.analysis.summary"
local tables = require "tidemill.api.tables"

local M = {}

---@class tidemill.Moment
---@field awaits boolean? it calls mill.passed or mill.today
---@field may_await boolean? it does, or the analysis cannot rule that out
---@field reads_clock boolean? by mill.now or the like, which tell nobody when to ask again
---@field tables table[] the side tables that it reads, as the plan has them

---@param moment tidemill.Moment
---@param value any
local function add_table(moment, value)
   local planned = tables.planned_of(library.side_table_in(value))
   if not planned then return end
   for _, known in ipairs(moment.tables) do
      if known == planned then return end
   end
   moment.tables[#moment.tables + 1] = planned
end

---@param f function
---@return any[] values
local function captured_by(f)
   local list = {}
   for i = 1, debug.getinfo(f, "u").nups do list[#list + 1] = select(2, debug.getupvalue(f, i)) end
   return list
end

---@param f function of the script
---@return boolean
local function may_await(f)
   for _, value in ipairs(captured_by(f)) do
      if type(value) == "function" and library.effect_of(value).awaits then return true end
   end
   return summary.of(f):mentions "passed" or summary.of(f):mentions "today"
end

--- Where the analysis has not followed every call, all that a function can reach counts.
---@param moment tidemill.Moment
---@param reached table<any, true>
local function add_reachable(moment, reached)
   for holder in pairs(reached) do
      local is_own = library.is_of_script(holder)
      local values = is_own and captured_by(holder) or type(holder) == "table" and holder or {}
      moment.may_await = moment.may_await or is_own and may_await(holder)
      for _, value in next, values do add_table(moment, value) end
   end
end

--- A function that calls `require` reaches the modules that the script has loaded.
---@param moment tidemill.Moment
---@param reached table<any, true>
local function add_modules(moment, reached)
   local modules, is_required = nil, false
   for holder in pairs(reached) do
      modules = modules or environment.modules_of(holder)
      is_required = is_required or library.is_of_script(holder)
         and summary.of(holder):mentions "require"
   end
   if modules and is_required then add_reachable(moment, summary.reach(modules)) end
end

---@param moment tidemill.Moment
---@param f function of the script
---@param seen table<function, true>
local function add_effects(moment, f, seen)
   local known = summary.of(f)
   local effects = known:effects()
   moment.awaits = moment.awaits or effects.awaits
   moment.reads_clock = moment.reads_clock or effects.reads_clock
   for handle in pairs(effects.side_tables) do add_table(moment, handle) end
   for _, value in ipairs(known:hidden()) do
      if type(value) ~= "function" then
         add_table(moment, value)
      elseif not seen[value] then
         seen[value] = true
         add_effects(moment, value, seen)
      end
   end
   if not known:may_hide_calls() then return end
   add_reachable(moment, known:reach())
   add_modules(moment, known:reach())
end

---@param moment tidemill.Moment
---@param effect tidemill.LibraryEffect
local function add_of_library(moment, effect)
   moment.awaits = moment.awaits or effect.awaits
   moment.reads_clock = moment.reads_clock or library.tells_time(effect)
end

--- Add the functions in a value or in its lists. Those of the engine may wrap the script's.
---@param moment tidemill.Moment
---@param value any
---@param seen table<function, true>
local function add(moment, value, seen)
   if type(value) == "table" then
      for i = 1, table.maxn(value) do add(moment, value[i], seen) end
   end
   if type(value) ~= "function" or seen[value] or field_names.of(value)[1] then return end
   seen[value] = true
   if library.is_of_script(value) then return add_effects(moment, value, seen) end
   add_of_library(moment, library.effect_of(value))
   for _, inner in ipairs(library.is_known(value) and {} or captured_by(value)) do
      if type(inner) == "function" then add(moment, inner, seen) end
   end
end

---@param functions table a list, which may have lists and other values
---@param but table<function, true>? those to leave out
---@return tidemill.Moment
function M.of(functions, but)
   local moment = { tables = {} }
   add(moment, functions, but or {})
   moment.may_await = moment.may_await or moment.awaits
   table.sort(moment.tables, function(a, b) return a.number < b.number end)
   return moment
end

--- Of the functions that the script has given to a step.
---@param node table
---@return tidemill.Moment
function M.of_step(node)
   local functions = { node.fn or false, node.other_fns or false }
   for _, part in ipairs(node.parts or {}) do functions[#functions + 1] = part.fn end
   return M.of(functions)
end

--- Of the functions that make the rows of a node: an operator's, or the `result` of an aggregate.
---@param node table
---@return tidemill.Moment
function M.of_results(node)
   if node.stage then return M.of { node.acc and node.acc.result } end
   return M.of { node.fn or false, node.computes }
end

--- The functions of a stage that combine several rows.
---@param node table
---@return table[] list
local function folds_of(node)
   if node.parts or node.built_in or node.elements or node.combine ~= "lua" then return {} end
   local acc = node.acc or {}
   return { node.fn or false, acc.init or false, acc.add or false, acc.merge }
end

---@param node table a stage
---@return tidemill.Moment
function M.of_folds(node) return M.of(folds_of(node)) end

--- Of the functions that a stage calls for each changing row that comes to it.
---@param node table
---@return tidemill.Moment
function M.of_reader(node)
   local others = { [node.acc and node.acc.result or false] = true }
   for _, f in pairs(folds_of(node)) do others[f] = true end
   return M.of({ node.fn or false, node.computes or false, node.key_of }, others)
end

return M
