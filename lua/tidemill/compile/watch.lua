--- Watches, in a worker, the variables of which the analysis cannot tell whether a function changes
--- them (captured.lua). One that has changed gets its warning while the job runs.
local bytecode = require "tidemill.analysis.bytecode"
local captured = require "tidemill.compile.captured"
local doubts = require "tidemill.api.doubts"
local environment = require "tidemill.api.environment"
local fingerprint = require "tidemill.compile.fingerprint"
local graph = require "tidemill.compile.graph"
local inputs = require "tidemill.api.inputs"
local library = require "tidemill.analysis.library"
local summary = require "tidemill.analysis.summary"

local M = {}

jit.off(true, true) -- its traces would compete with those of the job's loops

local MEMBERS_PER_BATCH = 4096 -- that are compared, on average
local PLACE_COST = 8 -- members, which take as long as reading a place
local PLACES_MAX = 10000 -- only the nearest are watched
local COPIES_MAX = 1e5 -- members; the further ones are only counted

local TOO_LARGE = "%s captures tables that the job may change, and they are too large to watch in "
   .. "full, so a change may get no warning; keep state with map_with_state"

local REACH_GLOBALS = { _G = true, load = true, loadstring = true }

--- A table, a variable or a coroutine, with what it held at the start.
---@class tidemill.Watched
---@field read fun(): table gives what it holds now
---@field text string|false the warning; false if it is known to change
---@field label string of the operator that reaches it
---@field copy table
---@field count integer
---@field metatable table?

---@class tidemill.Watch
---@field places tidemill.Watched[]
---@field seen table<any, true> the values, and the ids of variables, that need no further place
---@field reported table<any, true> the tables, and the ids of variables, that are known to change
---@field copies number of members, in all places
---@field summary_of fun(f: any): tidemill.Summary
---@field suspects table<string, true> the labels and warnings of the places that a write may hit
---@field cut table<string, true> the labels of those that a limit has cut off
local Watch = {}
Watch.__index = Watch

--- What tells how far a coroutine or an iterator has come.
---@param value thread|function
---@return table
local function progress_of(value)
   if type(value) == "function" then -- its last upvalue is a coroutine, or a position
      return { (select(2, debug.getupvalue(value, debug.getinfo(value, "u").nups))) }
   end
   local list, level = { coroutine.status(value) }, 0 ---@type any[], integer
   while debug.getinfo(value, level, "l") do
      list[#list + 1] = debug.getinfo(value, level, "l").currentline
      for i = 1, math.huge do
         local name, held = debug.getlocal(value, level, i)
         if not name then break end
         list[#list + 1] = name ~= "(*temporary)" and held or false
      end
      level = level + 1
   end
   return list
end

--- Note that a limit keeps a place from being watched in full.
---@param label string
---@param text string|false
function Watch:note_cut(label, text)
   if text and (self.suspects[label] or self.suspects[text]) then self.cut[label] = true end
end

---@param read fun(): table
---@param label string
---@param text string|false
function Watch:add_place(read, label, text)
   if #self.places == PLACES_MAX then return self:note_cut(label, text) end
   local held, copy, count = read(), {}, 0
   for key, value in next, held do
      count = count + 1
      -- A large table leaves room for the others.
      if count <= (COPIES_MAX - self.copies) / 2 then copy[key] = value end
   end
   if count > (COPIES_MAX - self.copies) / 2 then self:note_cut(label, text) end
   self.copies = self.copies + math.min(count, (COPIES_MAX - self.copies) / 2)
   table.insert(self.places, { read = read, label = label, text = text, copy = copy, count = count,
      metatable = debug.getmetatable(held) })
end

---@param id string as in tidemill.Variable
---@param name string
---@param label string
---@param read fun(): table gives a list of its value
function Watch:add_variable(id, name, label, read)
   if self.seen[id] then return end
   self.seen[id] = true
   local text = label .. " " .. captured.text_of { how = "has seen a change of", name = name }
   self:add_place(read, label, not self.reported[id] and text)
end

---@param globals table
---@param name string
---@param label string
function Watch:add_global(globals, name, label)
   if self.reported._G then self.reported[name] = true end -- it may be assigned through _G
   self:add_variable(name, name, label, function() return { rawget(globals, name) } end)
end

--- Add the variables that a function of the script names.
---@param f function
---@param label string
function Watch:add_function(f, label)
   for i = 1, debug.getinfo(f, "u").nups do
      self:add_variable(tostring(debug.upvalueid(f, i)), debug.getupvalue(f, i), label, function()
         return { (select(2, debug.getupvalue(f, i))) }
      end)
   end
   local globals = getfenv(f)
   for name in pairs(bytecode.globals(f)) do
      self:add_global(globals, name, label)
      for other in next, REACH_GLOBALS[name] and globals or {} do
         if type(other) == "string" then self:add_global(globals, other, label) end
      end
   end
end

--- Whether only the script changes a table. The engine's objects have caches, and the collector
--- empties a weak table.
---@param t table
---@return boolean
local function is_plain(t)
   return not (fingerprint.is_ours(t) or rawget(debug.getmetatable(t) or {}, "__mode"))
end

---@param value any
---@param label string
---@param text string|false
function Watch:add_value(value, label, text)
   local kind = type(value)
   if kind ~= "table" and kind ~= "function" and kind ~= "thread" or self.seen[value] then
      return
   end
   self.seen[value] = true
   if kind == "table" and is_plain(value) then
      self:add_place(function() return value end, label, not self.reported[value] and text)
   elseif library.is_resumable(value) then
      self:add_place(function() return progress_of(value) end, label, text)
   elseif library.is_of_script(value) then
      self:add_function(value, label)
   end
   for name, module in pairs(environment.modules_of(value) or {}) do
      self:add_variable("module " .. name, name, label, function() return { module } end)
   end
end

--- Add the functions of a node that may give a captured table to an operator. Tables that are too
--- many to watch in full are left out, if a function only takes scalars from them.
---@param node table
---@param operator table that changes an argument
function Watch:add_givers(node, operator)
   local label = node == operator.node and operator.label or graph.label(node)
   for _, f in ipairs(captured.functions_of(node)) do
      local known = self.summary_of(f)
      if node ~= operator.node and known:hands_on() then self.suspects[label] = true end
      if known:hands_on() or known:tame() or not known:only_reads() then
         self:add_value(f, label, false)
      end
   end
end

--- Add what an operator's function may change unnoticed. One that changes an argument may get a
--- captured table from any function before it.
---@param operator table
---@param known tidemill.Summary
function Watch:add_doubts(operator, known)
   local effects = known:effects()
   for t, change in pairs(effects.doubted) do
      local text = captured.warning_of(change, operator, known.f)
      self.suspects[text] = true
      self:add_value(t, operator.label, not self.reported[change.id] and text)
   end
   if effects.may_be_outer and not (effects.outer[1] or next(effects.doubted)) then
      self.suspects[operator.label] = true -- it may write anywhere
   end
   if not known:only_reads() then self:add_value(known.f, operator.label, false) end
   for _, node in ipairs(next(effects.changes) and inputs.up_to(operator.node) or {}) do
      self:add_givers(node, operator)
   end
end

--- Note the changes that the analysis has found: those are reported, or allowed as a cache.
---@param known tidemill.Summary
function Watch:note_reported(known)
   for _, change in ipairs(known:effects().outer) do
      self.reported[change.id] = true
      if change.is_global and change.how == "assigns to" then
         self.reported[getfenv(known.f)] = true
      end
   end
   for t in pairs(known:effects().written) do self.reported[t] = true end
end

---@param plan table
---@param summary_of fun(f: any): tidemill.Summary
---@return tidemill.Watched[] places with those that lead to others, and have no warning
---@return table<string, true> cut as in tidemill.Watch
local function find_places(plan, summary_of)
   local self = setmetatable({ places = {}, seen = {}, reported = {}, copies = 0,
      summary_of = summary_of, suspects = {}, cut = {} }, Watch)
   local uses = {}
   for _, operator in ipairs(plan.operators) do
      for _, f in ipairs(captured.functions_of(operator.node)) do
         uses[#uses + 1] = library.is_of_script(f) and { operator, summary_of(f) } or nil
      end
   end
   for _, use in ipairs(uses) do self:note_reported(use[2]) end
   for _, use in ipairs(uses) do self:add_doubts(use[1], use[2]) end
   for _, place in ipairs(self.places) do -- the list grows
      self:add_value(place.metatable, place.label, place.text)
      for key, value in next, place.copy do
         self:add_value(key, place.label, place.text)
         self:add_value(value, place.label, place.text)
      end
   end
   return self.places, self.cut
end

---@param place tidemill.Watched
---@return boolean
local function has_changed(place)
   local held, count = place.read(), 0
   for key, old in next, place.copy do
      local is_nan = type(old) == "number" and old ~= old
      if not (rawequal(old, rawget(held, key)) or is_nan) then return true end
   end
   for _ in next, held do count = count + 1 end
   return count ~= place.count or not rawequal(debug.getmetatable(held), place.metatable)
end

--- Make the function that C calls between two batches, and after the last one.
---@param plan table
---@param summary_of (fun(f: any): tidemill.Summary)? of summary.new_cache
---@return (fun(is_last: boolean?))? check nil if there is nothing to watch
function M.make(plan, summary_of)
   local watched, size, credit = {}, 0, 0
   local places, cut = find_places(plan, summary_of or summary.of)
   for _, place in ipairs(places) do
      if place.text then watched[place], size = true, size + place.count + PLACE_COST end
   end
   return (next(watched) or next(cut)) and function(is_last)
      for label in pairs(cut) do
         doubts.say(TOO_LARGE:format(label), TOO_LARGE:format(label))
         cut[label] = nil
      end
      credit = credit + MEMBERS_PER_BATCH
      if credit < size and not is_last then return end
      credit = 0
      for place in pairs(watched) do
         if has_changed(place) then
            doubts.say(place.text, place.text)
            watched[place] = nil
         end
      end
   end
end

return M
