--- Finds the tables that a function may change inside what it is given.
local given = require "tidemill.analysis.given"
local ANY = require("tidemill.analysis.heap").ANY

local M = {}

---@class tidemill.Changed a table that may be changed, or that leads to one
---@field place {path: string, line: integer}? of its first change
---@field members table<any, tidemill.Changed> by their literal keys
---@field any tidemill.Changed? those under computed keys; itself, for all tables inside it

---@param frames tidemill.Frame[]
---@return table<tidemill.Object, {path: string, line: integer}>
local function first_changes(frames)
   local places = {}
   for _, frame in ipairs(frames) do
      for _, site in ipairs(frame.sites) do
         local is_change = site.change and (site.change.effect or {}).key ~= "metatable"
         for _, target in ipairs(is_change and site.change.targets or {}) do
            places[target] = places[target] or { path = site.ins.path, line = site.ins.line }
         end
      end
   end
   return places
end

---@param object tidemill.Object
---@param places table<tidemill.Object, {path: string, line: integer}>
---@return tidemill.Changed?
local function tree_of(object, places)
   local tree = { place = object.depth > 0 and places[object] or nil, members = {} }
   for key, member in pairs(object.members) do
      if member == object then
         tree.any = tree.place and tree
      elseif key == ANY then
         tree.any = tree_of(member, places)
      else
         tree.members[key] = tree_of(member, places)
      end
   end
   return (tree.place or tree.any or next(tree.members)) and tree
end

---@param f function?
---@param effects tidemill.CallEffects
---@return tidemill.Changed[] trees one for each argument, or result of an argument's method
function M.changes(f, effects)
   if f and not effects.is_complete then
      local info, all = debug.getinfo(f, "S"), { members = {} }
      all.place, all.any = { path = (info.source:gsub("^[@=]", "")), line = info.linedefined }, all
      return { all }
   end
   local trees, places = {}, first_changes(effects.frames)
   for object in pairs(given.objects(effects.frames)) do
      if object.depth == 0 then trees[#trees + 1] = tree_of(object, places) end
   end
   return trees
end

return M
