--- Finds the tables inside what a function is given, for which a copy would not do: it changes
--- them, compares them with each other, or uses them as keys.
local given = require "tidemill.analysis.given"
local ANY = require("tidemill.analysis.heap").ANY

local M = {}

---@class tidemill.InnerUse
---@field path string
---@field line integer
---@field is_change boolean otherwise it asks which table this is

---@class tidemill.UseTree of a value that has such a use, or that leads to one
---@field use tidemill.InnerUse? the first change, or else the first use
---@field members table<any, tidemill.UseTree> by their literal keys
---@field any tidemill.UseTree? those under computed keys; itself, for all tables inside it
---@field argument integer? of a root, if it is known

---@alias tidemill.IsMeant fun(path: string, line: integer): boolean

---@param site tidemill.Site
---@return boolean?
local function calls_rawequal(site)
   local callee = site.ins.op:find("^CALL") and (site.operands[1] or {})[1]
   return callee and callee.values[rawequal]
end

--- The operands that a site would tell apart from their copies.
---@param site tidemill.Site
---@param argument_of table<tidemill.Object, integer>
---@return tidemill.Set[]
local function identified_by(site, argument_of)
   local op, a, b, c = site.ins.op, unpack(site.operands, 1, 3)
   if op == "TGETV" or op == "TSETV" then return { c or b } end
   if calls_rawequal(site) then
      a, b = b, c
   elseif op ~= "ISEQV" and op ~= "ISNEV" then
      return {}
   end
   return b and given.has_any(a, argument_of) and given.has_any(b, argument_of) and { a, b } or {}
end

---@param frames tidemill.Frame[]
---@param argument_of table<tidemill.Object, integer>
---@param is_meant tidemill.IsMeant
---@return table<tidemill.Object, tidemill.InnerUse>
local function first_uses(frames, argument_of, is_meant)
   local uses = {}
   local function note(ins, objects, is_change)
      for _, object in ipairs(objects) do
         local is_first = not uses[object] or is_change and not uses[object].is_change
         if object.depth > 0 and is_first and not is_meant(ins.path, ins.line) then
            uses[object] = { path = ins.path, line = ins.line, is_change = is_change }
         end
      end
   end
   for _, frame in ipairs(frames) do
      for _, site in ipairs(frame.sites) do
         local is_change = site.change and (site.change.effect or {}).key ~= "metatable"
         if is_change then note(site.ins, site.change.targets, true) end
         for _, set in ipairs(identified_by(site, argument_of)) do note(site.ins, set, false) end
      end
   end
   return uses
end

---@param object tidemill.Object
---@param uses table<tidemill.Object, tidemill.InnerUse>
---@return tidemill.InnerUse? use its own, or else a change of a table inside it
local function use_in(object, uses)
   if uses[object] then return uses[object] end
   for _, member in pairs(object.members) do
      local use = member ~= object and use_in(member, uses)
      if use and use.is_change then return use end
   end
   return nil
end

--- A new table may be the next state. After `{ now = s.next }`, a use of `now` is one of `next`.
---@param frames tidemill.Frame[]
---@param argument_of table<tidemill.Object, integer>
---@param uses table<tidemill.Object, tidemill.InnerUse>
local function add_moved(frames, argument_of, uses)
   local by_argument = {}
   for holder, n in pairs(argument_of) do
      local named = by_argument[n] or {}
      by_argument[n] = named
      for key, part in pairs(holder.members) do named[key] = named[key] or use_in(part, uses) end
   end
   for _, frame in ipairs(frames) do
      for _, site in ipairs(frame.sites) do
         for _, moved in ipairs(site.change and site.change.values or {}) do
            local named = by_argument[argument_of[moved]]
            if named then uses[moved] = uses[moved] or named[site.ins.constant] end
         end
      end
   end
end

---@param object tidemill.Object
---@param uses table<tidemill.Object, tidemill.InnerUse>
---@return tidemill.UseTree?
local function tree_of(object, uses)
   local tree = { use = uses[object], members = {} }
   for key, member in pairs(object.members) do
      if member == object then
         tree.any = tree.use and tree
      elseif key == ANY then
         tree.any = tree_of(member, uses)
      else
         tree.members[key] = tree_of(member, uses)
      end
   end
   return (tree.use or tree.any or next(tree.members)) and tree
end

---@param f function?
---@param effects tidemill.CallEffects
---@param is_meant tidemill.IsMeant the uses in such a line do not count
---@return tidemill.UseTree[] trees of arguments, of their methods' results, and of copies of both
function M.uses(f, effects, is_meant)
   if f and not effects.is_complete then
      local info, all = debug.getinfo(f, "S"), { members = {} }
      all.use = { path = info.source:gsub("^[@=]", ""), line = info.linedefined, is_change = true }
      all.any = all
      return is_meant(all.use.path, all.use.line) and {} or { all }
   end
   local argument_of = given.with_copies(effects.frames)
   local trees, uses = {}, first_uses(effects.frames, argument_of, is_meant)
   add_moved(effects.frames, argument_of, uses)
   for object, argument in pairs(argument_of) do
      local tree = object.depth == 0 and tree_of(object, uses)
      if tree then trees[#trees + 1], tree.argument = tree, argument end
   end
   return trees
end

return M
