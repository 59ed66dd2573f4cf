--- What a script does with its tables. A *usage* stands for all values that may meet in one
--- variable or member. It knows the members that are set and read by constant names, each with a
--- usage of its own. Values that meet get one usage: in doubt, more is taken to be used.
---
--- A usage *escapes* if its values go where nobody follows them. Then anything may be done with
--- them, and with their members. It is *foreign* if its values come from such a place, and so may
--- have metamethods. So may the tables that a function has *made*, if they escape. Reading a member
--- counts as making it, since the lists of a view are tables.
local collections = require "tidemill.values.collections"
local marshal = require "tidemill.values.marshal"

local M = {}

-- With JSON_OUTLINE_DEPTH_MAX, no partial table is too deep to be copied or written.
local DEPTH_MAX = 14

--- The name of all members whose names are computed, and of the elements of a list.
local ANY = {}
M.ANY = ANY

---@alias UsageFlag "escapes"|"is_foreign"|"is_made"

---@class Usage
---@field members table<any, Usage>
---@field is_read table<any, true> by the names of members
---@field escapes boolean?
---@field is_foreign boolean?
---@field is_made boolean?
---@field joined Usage? the one that stands for it now

---@param u Usage
---@return Usage
local function find(u)
   while u.joined do u = u.joined end
   return u
end

local Set = {}
Set.__index = Set

--- All usages of some functions. `changes` counts what becomes known of them.
---@return table
function M.new_set() return setmetatable({ all = {}, changes = 0 }, Set) end

---@return Usage
function Set:new()
   local u = { members = {}, is_read = {} }
   self.all[#self.all + 1] = u
   return u
end

---@param u Usage
---@param flag UsageFlag
---@return Usage u
function Set:mark(u, flag)
   u = find(u)
   if u[flag] then return u end
   u[flag], self.changes = true, self.changes + 1
   for _, member in next, u.members do self:mark(member, flag) end
   return u
end

---@param u Usage
---@param flag UsageFlag
---@return boolean?
function M.has(u, flag) return find(u)[flag] end

---@param u Usage
---@return Usage u
function Set:escape(u) return self:mark(u, "escapes") end

---@return Usage of values about which nothing is known
function Set:foreign() return self:mark(self:escape(self:new()), "is_foreign") end

---@param to Usage
---@param from Usage
function Set:inherit(to, from)
   if from.escapes then self:mark(to, "escapes") end
   if from.is_foreign then self:mark(to, "is_foreign") end
   if from.is_made then self:mark(to, "is_made") end
end

--- Note that a table has a member. @return Usage that of the member
---@param u Usage
---@param name any
function Set:member(u, name)
   u = find(u)
   if not u.members[name] then
      u.members[name], self.changes = self:new(), self.changes + 1
      self:inherit(u.members[name], u)
   end
   return u.members[name]
end

--- Like Set:member, for one that is read.
---@param u Usage
---@param name string
---@return Usage
function Set:read(u, name)
   find(u).is_read[name] = true
   return self:member(u, name)
end

--- @param u Usage
---@return table<any, Usage> a copy
function M.members(u) return collections.merged(find(u).members) end

--- Note that values of two usages meet. @return Usage that of both
---@param a Usage
---@param b Usage
function Set:join(a, b)
   a, b = find(a), find(b)
   if a == b then return a end
   self:inherit(a, b)
   self:inherit(b, a)
   b.joined, self.changes = a, self.changes + 1
   for name in next, b.is_read do a.is_read[name] = true end
   for name, member in next, b.members do
      a = find(a)
      a.members[name] = a.members[name] or member
      self:inherit(member, a)
      self:join(a.members[name], member)
   end
   return find(a)
end

--- A computed name may be any of the constant ones.
function Set:join_computed_names()
   for _, u in ipairs(self.all) do
      local any = not u.joined and u.members[ANY]
      for _, member in next, any and M.members(u) or {} do self:join(any, member) end
   end
end

local function height(u, known)
   u = find(u)
   if u.escapes then return 0 end
   if not known[u] then
      known[u] = math.huge -- if it contains itself
      local highest = 0
      for _, member in next, u.members do highest = math.max(highest, height(member, known)) end
      known[u] = highest + 1
   end
   return known[u]
end

--- Let the tables escape that may contain themselves, or are nested deep.
function Set:limit_depth()
   local known = {}
   for _, u in ipairs(self.all) do
      if height(u, known) > DEPTH_MAX then self:escape(u) end
   end
end

--- What the partial tables of a usage need, after Set:limit_depth.
---@param u Usage
---@return table? as marshal.shape gives it; nil if they must be whole
function M.shape(u)
   u = find(u)
   if u.escapes then return nil end
   if not u.shape then
      local members = {}
      for name, member in next, u.members do
         if name ~= ANY then members[name] = false end
         if u.is_read[name] then members[name] = M.shape(member) or true end
      end
      u.shape = marshal.shape(members, u.members[ANY] ~= nil)
   end
   return u.shape
end

return M
