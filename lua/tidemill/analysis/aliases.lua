--- Finds a new table that a function puts into two places of a state, and changes through one of
--- them in a later call. A stored state has a copy in each place, so the other misses the change.
local arguments = require "tidemill.analysis.arguments"
local bytecode = require "tidemill.analysis.bytecode"
local flow = require "tidemill.analysis.flow"
local given = require "tidemill.analysis.given"
local ANY = require("tidemill.analysis.heap").ANY

local M = {}

local STORES_MAX = 8 -- of one table, that are compared in pairs

---@class tidemill.Placing a site that puts a value into a table that the function was given
---@field site tidemill.Site
---@field holder tidemill.Object
---@field key any
---@field register integer of the value

---@param site tidemill.Site that makes a table
---@param argument_of table<tidemill.Object, integer>
---@return tidemill.Placing[]
local function placings_of(site, argument_of)
   local found = {}
   for _, reader in ipairs(arguments.readers(site.frame.list, site.ins)) do
      local store = site.frame.sites[reader.ins.at]
      local change = store.change
      for _, holder in ipairs(change and change.values[site.made] and change.targets or {}) do
         if argument_of[holder] and #found < STORES_MAX then
            table.insert(found, { site = store, holder = holder, key = store.ins.constant or ANY,
               register = store.ins.reads[reader.operand] })
         end
      end
   end
   return found
end

---@param a tidemill.Placing
---@param b tidemill.Placing
---@param maker tidemill.Instruction of the table
---@param changed table<tidemill.Object, true>
---@return boolean?
local function is_split(a, b, maker, changed)
   if a.site == b.site or a.holder == b.holder and a.key == b.key then return false end
   local is_changed = changed[a.holder.members[a.key]] ~= changed[b.holder.members[b.key]]
   return is_changed and flow.reached(a.site.frame.list, a.site.ins.at, function(ins)
      return ins ~= maker
   end)[b.site.ins.at]
end

--- Whether a site stores nothing but the table of a constructor, or what its place had. A site
--- that copies from the other place keeps both up to date.
---@param placing tidemill.Placing
---@return boolean
local function is_first_store(placing)
   local own, frame = placing.holder.members[placing.key], placing.site.frame
   for _, from in ipairs(flow.origins(frame.list, placing.site.ins, placing.register)) do
      local site = frame.sites[from.at]
      if not (bytecode.makes_table(from) or site and (site.results[1] or {})[own]) then
         return false
      end
   end
   return true
end

---@param site tidemill.Site that makes a table
---@param argument_of table<tidemill.Object, integer>
---@param changed table<tidemill.Object, true>
---@return {argument: integer, place: tidemill.Instruction}?
local function alias_of(site, argument_of, changed)
   local placings = placings_of(site, argument_of)
   for _, a in ipairs(placings) do
      for _, b in ipairs(placings) do
         if is_first_store(a) and is_first_store(b) and is_split(a, b, site.ins, changed) then
            return { argument = argument_of[b.holder], place = b.site.ins }
         end
      end
   end
   return nil
end

---@param frames tidemill.Frame[]
---@return {argument: integer, place: tidemill.Instruction}[]
function M.find(frames)
   local argument_of, changed, makers, found = given.objects(frames), {}, {}, {}
   for _, frame in ipairs(frames) do
      for _, site in ipairs(frame.sites) do
         makers[#makers + 1] = bytecode.makes_table(site.ins) and site or nil
         for _, target in ipairs(site.change and site.change.targets or {}) do
            changed[target] = true
         end
      end
   end
   for _, site in ipairs(makers) do found[#found + 1] = alias_of(site, argument_of, changed) end
   return found
end

return M
