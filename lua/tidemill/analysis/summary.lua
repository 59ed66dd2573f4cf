--- What is known of a function without running it. Rooms ask this module, and see no instruction.
--- Each answer is computed when it is asked for. In doubt, it is the one that allows no shortcut.
local arguments = require "tidemill.analysis.arguments"
local bytecode = require "tidemill.analysis.bytecode"
local commits = require "tidemill.analysis.commits"
local defaults = require "tidemill.analysis.defaults"
local effects = require "tidemill.analysis.effects"
local fetched = require "tidemill.analysis.fetched"
local flow = require "tidemill.analysis.flow"
local frames = require "tidemill.analysis.frames"
local identities = require "tidemill.analysis.identities"
local inner = require "tidemill.analysis.inner"
local lengths = require "tidemill.analysis.lengths"
local library = require "tidemill.analysis.library"
local metamethods = require "tidemill.analysis.metamethods"
local paths = require "tidemill.analysis.paths"
local presence = require "tidemill.analysis.presence"
local repeatable = require "tidemill.analysis.repeatable"
local set_of = require("tidemill.values.collections").set_of
local texts = require "tidemill.analysis.texts"
local wake_times = require "tidemill.analysis.wake_times"

local M = { has_case = texts.has_case, hides_case = texts.hides_case }

local VALUES_MAX = 10000 -- functions and tables that Summary:tame looks at
local ROW_MAX = 100 -- members of a row, with those of the tables in it

local ASSIGNS = set_of "USETV USETN USETS USETP GSET"
local IMPURE = set_of "GGET FNEW LOOP" -- a loop may never end
local SCALARS = require("tidemill.analysis.heap").SCALARS
local PRINTING = set_of "print io execute"
local UNFOLLOWED, has_metamethod = metamethods.UNFOLLOWED, metamethods.has_one

---@class tidemill.Summary
---@field f function? nil: nothing is known of it
---@field found tidemill.CallEffects?
---@field proven any of repeatable.prove; false: it is not repeatable
---@field reached table<any, true>?
---@field reaches_all boolean?
local Summary = {}
Summary.__index = Summary

---@param f any
---@return tidemill.Summary
function M.of(f) return setmetatable({ f = type(f) == "function" and f or nil }, Summary) end

--- Make a function like M.of that keeps one summary for each function. Summaries are large, and
--- rest on the present values of variables, so drop it before the script runs on.
---@return fun(f: any): tidemill.Summary
function M.new_cache()
   local known = {}
   return function(f)
      known[f or false] = known[f or false] or M.of(f)
      return known[f or false]
   end
end

--- Whether a node's job takes the optimizations that rest on the analysis: its option `optimize`.
---@param node table
---@return boolean
function M.may_optimize(node) return not node.job or node.job.options.optimize end

--- The summary for an optimization. It knows nothing if the job takes none. An answer that decides
--- rows or stored state must come from M.of.
---@param node table
---@param f function? one of the node's functions; by default its `fn`
---@return tidemill.Summary
function M.to_optimize(node, f) return M.of(M.may_optimize(node) and (f or node.fn)) end

--- What it does with an argument: whether it uses it, and which fields it reads.
---@param n integer from 1
---@return tidemill.Argument
function Summary:argument(n) return arguments.of(self.f, n) end

--- Whether it was written in a script or in one of its modules.
---@return boolean
function Summary:is_of_script() return library.is_of_script(self.f) end

--- The nested fields of an argument that it needs.
---@param n integer from 1
---@param result tidemill.Need what is needed of its results
---@param has_key boolean? its first result is needed whole
---@return tidemill.Need? need nil unless it is repeatable (repeatable.lua)
function Summary:need(n, result, has_key)
   if self.proven == nil then self.proven = self.f and repeatable.prove(self.f) or false end
   return self.proven and paths.need(self.proven, n, result, has_key) or nil
end

--- The arguments that it changes or keeps, the variables that it changes, and whether it reads the
--- clock or a side table. The calls that cannot be followed are taken to do none of this.
---@return tidemill.CallEffects
function Summary:effects()
   self.found = self.found or effects.of(self.f)
   return self.found
end

--- The fields and methods of an argument that it, or a helper, is seen to read.
---@param n integer from 1
---@return table set of their names
function Summary:members_read(n)
   local first = self:effects().frames[1]
   local objects = first and first.arguments[n]
   return objects and objects[1].members or {}
end

--- The same with nested fields, and with what it does if one is missing.
---@param n integer from 1
---@return tidemill.ReadField[]
---@return boolean has_computed it also reads a field whose name it computes
function Summary:fields_read(n) return presence.fields(self:effects().frames, n) end

---@param n integer from 1
---@param name string
---@return boolean
function Summary:reads_member(n, name) return self:members_read(n)[name] ~= nil end

--- Whether it commits each change of a table that an argument lends it. The answer holds only for a
--- tame function.
---@param protocol tidemill.Protocol
---@return boolean
function Summary:commits(protocol)
   local info = library.is_of_script(self.f) and debug.getinfo(self.f, "u")
   if not info or info.isvararg or info.nparams < protocol.object then return false end
   return self:effects().is_complete and commits.always(self:effects().frames[1], protocol)
end

--- Whether it may change its default for a missing state, and not store that.
---@param n integer the argument that is the state object
---@return boolean
function Summary:may_lose_default(n) return defaults.may_be_lost(self:effects().frames, n) end

--- Its calls of wake_at, with what their times are computed from.
---@param n integer the argument that is the state object
---@return tidemill.WakeTime[]
function Summary:wake_times(n) return wake_times.find(self:effects().frames, n) end

--- Its changes of lists in the fields of its arguments, which a view would lose.
---@return tidemill.ListChange[]
function Summary:list_changes() return fetched.changes(self:effects().frames) end

--- Where it changes the tables inside its arguments, or tells them apart from their copies.
---@param is_meant tidemill.IsMeant
---@return tidemill.UseTree[]
function Summary:inner_uses(is_meant) return inner.uses(self.f, self:effects(), is_meant) end

--- Where it compares a captured table with an argument, a part of one, or what one has lent it.
---@return {name: string, line: integer}[]
function Summary:identity_tests() return identities.tests(self:effects().frames) end

--- The parts of its arguments that it compares, so that the case of a text matters.
---@return tidemill.ArgumentPart[]
function Summary:compared() return texts.compared(self:effects().frames) end

--- The parts of its arguments whose case may show in a result.
---@param n integer from 1
---@param path tidemill.FieldPath of a field of the result
---@return tidemill.ArgumentPart[]
function Summary:returned(n, path) return texts.returned(self:effects().frames, n, path) end

--- Whether a function itself assigns to a variable, or sets a member of a variable's own table.
---@param f function
---@return boolean
local function changes_variable(f)
   local list = bytecode.instructions(f)
   for _, ins in ipairs(list) do
      local base = ins.op:find("^TSET[SVB]") and flow.writer(list, ins, ins.b)
      if ASSIGNS[ins.op] or base and base.op:find("^[UG]GET") then return true end
   end
   return false
end

--- The values that a function or a table leads to. A function of the library leads to none.
---@param value function|table
---@return table
local function reached_by(value)
   if type(value) == "table" then return value end
   if not library.is_of_script(value) then return {} end
   local list = { getfenv(value) }
   for i = 1, debug.getinfo(value, "u").nups do
      list[i + 1] = select(2, debug.getupvalue(value, i))
   end
   return list
end

--- Count down the members of a *row*: a small table that leads to no function, metatable or memory.
---@param value any
---@param room integer
---@return integer room what is left of it; negative if the value is neither a row nor a scalar
local function room_after(value, room)
   if SCALARS[type(value)] then return room end
   if type(value) == "function" or library.is_memory(value) then return -1 end
   if type(value) ~= "table" then return room end
   if debug.getmetatable(value) then return -1 end
   for key, member in next, value do
      if room <= 0 or UNFOLLOWED[key] or not SCALARS[type(key)] then return -1 end
      room = room_after(member, room - 1)
   end
   return room
end

--- The tables and functions that a function or a table can reach.
---@param f function|table
---@param skips_rows boolean? leave out the rows, and take any number of the others
---@return table<any, true>
---@return boolean is_complete otherwise they are too many
local function reach(f, skips_rows)
   local waiting = { f } ---@type any[]
   local seen = { [f] = true }
   local function add(value)
      local kind = type(value)
      if (kind == "function" or kind == "table") and not seen[value]
         and not (skips_rows and room_after(value, ROW_MAX) >= 0) then
         seen[value], waiting[#waiting + 1] = true, value
      end
   end
   for i, value in ipairs(waiting) do
      if i > VALUES_MAX and not skips_rows then return seen, false end
      add(debug.getmetatable(value))
      for key, member in next, reached_by(value) do
         add(key)
         add(member)
      end
   end
   return seen, true
end

--- The tables and functions that a table leads to. If they are too many, only the nearest.
---@param t table
---@return table<any, true>
function M.reach(t) return (reach(t)) end

--- The tables and functions that it can reach. If they are too many, only the nearest.
---@return table<any, true>
function Summary:reach()
   if self.f and not self.reached then self.reached, self.reaches_all = reach(self.f) end
   return self.reached or {}
end

--- Whether it may run any code that it can reach, beyond what its effects and Summary:hidden show.
---@return boolean
function Summary:may_hide_calls()
   if self:effects().may_hide_calls then return true end
   for _, frame in ipairs(self:effects().frames) do
      for _, ins in ipairs(frame.list) do
         if ins.op == "TSETS" and UNFOLLOWED[ins.constant] then return true end
      end
   end
   return false
end

--- The functions and side tables that it may use through metamethods, which its effects leave out.
---@return any[]
function Summary:hidden() return metamethods.hidden_in(self:effects().loaded) end

--- Whether it, or a function that it can reach, is too long for the analysis.
---@return boolean
function Summary:is_too_long()
   for value in pairs(self:effects().is_complete and {} or self:reach()) do
      if library.is_of_script(value) and frames.is_too_long(value) then return true end
   end
   return false
end

--- Whether a function, or one written inside it, names something that prints.
---@param f function
---@return boolean
local function names_print(f)
   local found = false
   bytecode.each_function(f, function(list)
      for _, ins in ipairs(list) do
         found = found or ins.op ~= "KSTR" and ins.op ~= "TSETS" and PRINTING[ins.constant] or false
      end
   end)
   return found
end

---@param reached table<any, true>
---@return boolean
local function has_writer(reached)
   for value in pairs(reached) do
      if has_metamethod(value) or library.is_of_script(value) and changes_variable(value) then
         return true
      end
   end
   return false
end

--- Whether a call may change a variable. If the analysis has seen only a sample of a table, it may
--- have missed the call of any function that this table leads to.
---@param found tidemill.CallEffects
---@return boolean
local function may_change_outer(found)
   if found.may_be_outer then return true end
   for value in pairs((reach(found.sampled, true))) do
      local effect = library.effect_of(value)
      if library.is_of_script(value) or effect ~= library.UNKNOWN and not effect.computes then
         return true
      end
   end
   return false
end

--- Whether it is tame, or would be if its tables were fewer.
---@return boolean
function Summary:only_reads()
   if not self.f or may_change_outer(self:effects()) then return false end
   return not has_writer((reach(self.f, true)))
end

--- Whether it may pass memory that it has captured to a function of C, which may change that.
---@return boolean
function Summary:may_pass_memory()
   local first = self:effects().frames[1]
   for holder in pairs(first and first.may_change and reach(self.f, true) or {}) do
      for key, value in next, reached_by(holder) do
         if library.is_memory(key) or library.is_memory(value) then return true end
      end
   end
   return false
end

--- A function is *tame* if it surely changes no variable. Then its arguments and results do not
--- change between its calls. No function that it can reach may change one directly either, since
--- the analysis relies on the present values of variables.
---@return table<any, true>? reached all that it can reach; nil if it is not tame
---@return boolean? is_quiet it prints nothing, so nobody notices if it runs twice
function Summary:tame()
   local prints, reached = false, self:reach()
   if not self.reaches_all or may_change_outer(self:effects()) or has_writer(reached) then
      return nil
   end
   for value in pairs(reached) do
      prints = prints or library.is_of_script(value) and names_print(value)
   end
   return reached, not (prints or self:effects().prints)
end

--- Whether it has one parameter, and uses nothing else but constants, and captured numbers, strings
--- and booleans that it does not change.
---@return boolean
function Summary:is_pure()
   local info = library.is_of_script(self.f) and debug.getinfo(self.f, "u")
   if not info or info.nparams ~= 1 or info.isvararg then return false end
   for i = 1, info.nups do
      if not SCALARS[type(select(2, debug.getupvalue(self.f, i)))] then return false end
   end
   for _, ins in ipairs(bytecode.instructions(self.f)) do
      if ASSIGNS[ins.op] or IMPURE[ins.op] then return false end
   end
   return true
end

--- Whether it can reach nothing but its arguments: no captured variable and no global.
---@return boolean
function Summary:is_closed()
   local info = self.f and debug.getinfo(self.f, "Su")
   return info ~= nil and info.what ~= "C" and info.nups == 0 and not next(bytecode.globals(self.f))
end

--- How many elements the list has that it returns first, as lengths.lua counts them.
---@return integer? count
---@return boolean? is_exact
function Summary:list_length() return lengths.of(self.f and bytecode.instructions(self.f) or {}) end

--- Whether a text occurs in its constants, or in those of the functions written inside it.
---@param text string
---@return boolean
function Summary:mentions(text)
   local is_dumped, code = pcall(string.dump, self.f, true)
   return is_dumped and code:find(text, 1, true) ~= nil
end

--- Whether it, or any function of the script that it can reach, may have a text as a constant.
---@param text string
---@return boolean
function Summary:may_reach_text(text)
   local is_found = false
   local function look(_, code) is_found = is_found or bytecode.has_constant(code, text) end
   for value in pairs(self:reach()) do
      if not is_found and library.is_of_script(value) then bytecode.each_function(value, look) end
   end
   return is_found or not self.reaches_all
end

return M
