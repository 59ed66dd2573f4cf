--- Follows the texts in a function's arguments to where the case of their letters matters: to a
--- comparison, or to a result. A text that is made of another one has its case too.
local ANY = require("tidemill.analysis.heap").ANY
local called_argument = require("tidemill.analysis.given").called_argument
local flow = require "tidemill.analysis.flow"
local frames = require "tidemill.analysis.frames"
local set_of = require("tidemill.values.collections").set_of

local M = {}

local HIDES_CASE = set_of "lower upper tostring tonumber type len"
local LETTER = "[%a\128-\255]"

--- The operands that an instruction compares, with others or with the keys of a table.
local COMPARED = { ISEQV = { 1, 2 }, ISNEV = { 1, 2 }, ISEQS = { 1 }, ISNES = { 1 }, TGETV = { 2 },
   TSETV = { 3 } }

---@alias tidemill.FieldPath (string|integer|false)[] false for a name that is computed

---@class tidemill.ArgumentPart
---@field argument integer from 1
---@field path tidemill.FieldPath

--- Whether a function's result does not show the case of its argument, or is meant to.
---@param name any of the function, such as "mill.lower"
---@return boolean
function M.hides_case(name)
   return type(name) == "string" and HIDES_CASE[name:match "[%w_]*$"] or false
end

--- Whether a constant is a text that has another case.
---@param value any
---@return boolean
function M.has_case(value) return type(value) == "string" and value:find(LETTER) ~= nil end

--- Whether what a site makes has the case of its operands.
---@param site tidemill.Site
---@return boolean
local function passes_case(site)
   local ins = site.ins
   if not ins.op:find("^CALL") then return ins.op == "CAT" or ins.op:find("^ITER") ~= nil end
   local load = flow.writer(site.frame.list, ins, ins.reads[1])
   local variable = load and site.frame.sites[load.at].variable
   return not M.hides_case(variable and variable.name or load and load.constant)
end

--- Finds the parts of arguments that objects (heap.lua) come from.
local Search = {}
Search.__index = Search

---@param object tidemill.Object
function Search:note_members(object)
   for key, member in pairs(object.members) do
      if member ~= object and not self.holders[member] then
         self.holders[member] = { object = object, key = key }
         self:note_members(member)
      end
   end
end

---@param all tidemill.Frame[]
---@return table search
local function new_search(all)
   local search = setmetatable({ found = {}, holders = {}, makers = {}, seen = {} }, Search)
   for _, set in ipairs(all[1] and all[1].arguments or {}) do search:note_members(set[1]) end
   for _, frame in ipairs(all) do
      for _, site in ipairs(frame.sites) do
         if site.made and passes_case(site) then
            search.makers[site.made] = site
            search:note_members(site.made)
         end
      end
   end
   return search
end

--- Add where the values come from that the function has put into a table, or into a field of it.
---@param object tidemill.Object
---@param path tidemill.FieldPath
function Search:add_stored(object, path)
   for key, set in pairs(object.stored) do
      if not path[1] or key == path[1] then self:add_all(set, { unpack(path, 2) }) end
   end
   for _, value in ipairs(path[1] and object.stored[ANY] or {}) do -- as in copy[k] = row[k]
      local holder = self.holders[value]
      if holder and holder.key == ANY then self:add(holder.object, path) end
   end
end

--- Add where an object comes from, or a field of it.
---@param object tidemill.Object
---@param path tidemill.FieldPath
function Search:add(object, path)
   local name = ("%p %s"):format(object, tostring(path[1]))
   if self.seen[name] then return end
   self.seen[name] = true
   self:add_stored(object, path)
   if object.stored[path[1]] then return end
   local holder, maker = self.holders[object], self.makers[object]
   if holder then
      self:add(holder.object, { holder.key ~= ANY and holder.key, unpack(path) })
   elseif object.argument then
      table.insert(self.found, { argument = object.argument, path = path })
   end
   for _, set in ipairs(maker and maker.operands or {}) do self:add_all(set, path) end
end

---@param set tidemill.Set?
---@param path tidemill.FieldPath
function Search:add_all(set, path)
   for _, object in ipairs(set or {}) do self:add(object, path) end
end

--- Whether an operand is the key of a loop over a table. Its objects stand for the values too.
---@param site tidemill.Site
---@param n integer
---@return boolean
local function is_loop_key(site, n)
   local register = site.ins.reads[n]
   for _, writer in ipairs(flow.writers(site.frame.list, site.ins, register)) do
      local is_step = writer.at > 0 and writer.op:find("^ITER") and writer.a == register
      if is_step and not site.frame.sites[writer.at].made then return true end
   end
   return false
end

--- The parts of its arguments that a function compares.
---@param all tidemill.Frame[]
---@return tidemill.ArgumentPart[]
function M.compared(all)
   local search = new_search(all)
   for _, frame in ipairs(all) do
      for _, site in ipairs(frame.sites) do
         local op = site.ins.op
         local lacks_case = (op == "ISEQS" or op == "ISNES") and not M.has_case(site.ins.literal)
         for _, n in ipairs(not lacks_case and COMPARED[op] or {}) do
            if not is_loop_key(site, n) then search:add_all(frames.operands_of(site)[n], {}) end
         end
      end
   end
   return search.found
end

--- The parts of its arguments that show in a result of a function, or in what it gives to `emit`.
---@param all tidemill.Frame[]
---@param n integer the result, from 1
---@param path tidemill.FieldPath of a field of the result
---@return tidemill.ArgumentPart[]
function M.returned(all, n, path)
   local search = new_search(all)
   search:add_all(all[1] and all[1].results[n], path)
   for _, frame in ipairs(all) do
      for _, site in ipairs(frame.sites) do
         local is_emit = called_argument(site) and site.operands[1][1].depth == 0
         if is_emit then search:add_all(site.operands[n + 1], path) end
      end
   end
   return search.found
end

return M
