--- What a call of a function does beside giving results, with all that it calls (frames.lua).
local frames = require "tidemill.analysis.frames"
local harmless = require "tidemill.analysis.harmless"
local library = require "tidemill.analysis.library"

local M = {}

---@class tidemill.OuterChange of a captured or global variable, or of a table in one
---@field how "assigns to"|"writes into"
---@field id string of the variable
---@field name string
---@field is_global boolean?
---@field path string
---@field line integer
---@field place string the same for all closures that change this name in this line

---@class tidemill.CallEffects
---@field outer tidemill.OuterChange[] the first likely change of each variable, in the calls' order
---@field may_be_outer boolean? it may change a variable, even if that is not likely
---@field doubted table<table, tidemill.OuterChange> tables of variables that it only may change
---@field written table<table, true> those that it is likely to change
---@field changes table<integer, true> the arguments, from 1, whose tables it may change
---@field keeps table<integer, tidemill.Site[]> by argument, where it puts that into a variable
---@field changes_tables boolean? it may change a table that it has not made
---@field reads_clock boolean? without mill.passed or mill.today
---@field awaits boolean? with one of these
---@field side_tables table<ffi.cdata*, true> those that it reads
---@field loaded table<table, true> the tables in variables that it may get hold of
---@field may_hide_calls boolean? it may call functions that were not looked at
---@field sampled table<table, true> the tables of which only some members were looked at
---@field prints boolean?
---@field is_complete boolean otherwise the code is too large, and the call may do more
---@field frames tidemill.Frame[] for analyses that need more; none for a function of the library

--- Describe a change at the innermost call that names the variable. For a helper that changes its
--- argument, that is the call of the helper.
---@param site tidemill.Site that has a change
---@param variable tidemill.Variable
---@return tidemill.OuterChange
function M.describe(site, variable)
   local named = site --[[@as tidemill.Site?]]
   while named and not named.frame.loads[variable] do named = named.frame.caller end
   local ins = (named or site).ins
   return { how = site.change.how, id = variable.id, name = variable.name,
      is_global = variable.is_global, path = ins.path, line = ins.line,
      place = ("%s:%s:%s"):format(ins.path, ins.line, variable.name) }
end

--- Note a change that stores an argument itself, and nothing else.
---@param keeps table<integer, tidemill.Site[]>
---@param site tidemill.Site
local function note_kept(keeps, site)
   local values = site.change.values
   local n = #values == 1 and values[1].depth == 0 and values[1].argument
   if not n then return end
   keeps[n] = keeps[n] or {}
   table.insert(keeps[n], site)
end

--- Whether a change may hit a table that the call has not made.
---@param site tidemill.Site that has a change
---@return boolean
local function may_hit_old(site)
   for _, target in ipairs(site.change.targets) do
      if site.change.how == "writes into" and not target.is_new then return true end
   end
   return site.change.is_lost
      or site.ins.op:find("^TSET") ~= nil and not harmless.writes_own(site.frame.list, site.ins)
end

---@param effects tidemill.CallEffects
---@param site tidemill.Site that has a change
---@param target tidemill.Object of a variable
local function note_doubted(effects, site, target)
   effects.may_be_outer = effects.may_be_outer or target.is_sample
   for _, value in ipairs(target.values) do
      if type(value) == "table" then effects.doubted[value] = M.describe(site, target.variable) end
   end
end

---@param effects tidemill.CallEffects
---@param site tidemill.Site that has a change
---@param seen table<tidemill.Variable, true>
local function note_change(effects, site, seen)
   local change = site.change --[[@as tidemill.Change]]
   effects.may_be_outer = effects.may_be_outer or change.may_be_outer or change.is_lost
   effects.changes_tables = effects.changes_tables or may_hit_old(site)
   if change.likely[1] then note_kept(effects.keeps, site) end
   for _, target in ipairs(change.targets) do
      if target.argument then effects.changes[target.argument] = true end
      if target.variable and not change.likely[1] then note_doubted(effects, site, target) end
   end
   for _, target in ipairs(change.likely) do
      local variable = target.variable --[[@as tidemill.Variable]]
      for _, value in ipairs(target.values) do effects.written[value] = true end
      if not seen[variable] then
         effects.outer[#effects.outer + 1], seen[variable] = M.describe(site, variable), true
      end
   end
end

--- A function counts as soon as it is loaded: it may be called in a way that is not followed.
---@param effects tidemill.CallEffects
---@param object tidemill.Object
local function note_loaded(effects, object)
   for side_table in pairs(object.side_tables or {}) do effects.side_tables[side_table] = true end
   effects.may_hide_calls = effects.may_hide_calls or object.is_sample and object.may_be_table
   for _, value in ipairs(object.values) do
      local effect = library.effect_of(value)
      if type(value) == "table" then effects.loaded[value] = true end
      effects.awaits = effects.awaits or effect.awaits
      effects.reads_clock = effects.reads_clock or library.tells_time(effect)
      effects.may_hide_calls = effects.may_hide_calls or effect.hides
      effects.prints = effects.prints or effect.prints
      effects.may_be_outer = effects.may_be_outer or effect.hides
   end
end

--- Whether a call reads the clock, since it is given no time, and does not await one.
---@param site tidemill.Site
---@return boolean
function M.reads_clock(site)
   local ins = site.ins
   for _, callee in ipairs(ins.op:find("^CALL") and site.operands[1] or {}) do
      for _, value in ipairs(callee.values) do
         local effect = library.effect_of(value)
         if library.tells_time(effect) then return true end
         if effect.time_at then
            return not ins.op:find("^CALLM") and #ins.reads <= effect.time_at
         end
      end
   end
   return false
end

---@param f function
---@return tidemill.CallEffects
function M.of(f)
   local effects = { outer = {}, doubted = {}, written = {}, changes = {}, keeps = {}, frames = {},
      sampled = {}, side_tables = {}, loaded = {}, is_complete = true }
   local seen = {}
   if library.is_of_script(f) then effects.frames, effects.is_complete = frames.of(f) end
   effects.changes_tables, effects.may_be_outer = not effects.is_complete, not effects.is_complete
   effects.may_hide_calls = not effects.is_complete
   for _, frame in ipairs(effects.frames) do
      for _, site in ipairs(frame.sites) do
         if site.change then note_change(effects, site, seen) end
         effects.reads_clock = effects.reads_clock or M.reads_clock(site)
         for _, object in ipairs(site.results[1] or {}) do note_loaded(effects, object) end
         for _, part in pairs(site.parts) do
            for _, t in ipairs(part.sampled or {}) do effects.sampled[t] = true end
         end
      end
   end
   return effects
end

return M
