--- The objects that effects.lua follows. An *object* stands for all values that come from one
--- place: a constructor, an argument, a call that is not followed, or a captured variable.
---
--- The script has run, so the values of captured variables are known. That tells which function a
--- call such as `handlers[e.kind](e)` or `counter:add(e)` may reach.
local library = require "tidemill.analysis.library"
local null = require("tidemill.values.marks").null

local M = {}

local DEPTH_MAX = 3 -- members of an argument that lie deeper share an object
local MEMBERS_MAX = 1000 -- that are looked at in a captured table
local SET_MAX = 16 -- objects; those of variables may be twice as many
local INHERITANCE_MAX = 8 -- steps along __index

local SCALARS = { number = true, string = true, boolean = true }

--- The key of all members whose keys are computed.
local ANY = {}
M.ANY, M.SCALARS = ANY, SCALARS

---@class tidemill.Variable a captured or global one
---@field id string the same in all functions that share it
---@field name string
---@field is_global boolean?

---@class tidemill.Object
---@field stored table<any, tidemill.Set> what the function puts into it, by key
---@field members table<any, tidemill.Object> what it had before, by key
---@field inherits tidemill.Set the __index of the metatables that the function gives it
---@field forwards tidemill.Set the __newindex of those
---@field keys tidemill.Set the computed keys that the function gives it
---@field values tidemill.Set the tables and functions that it is known to be
---@field depth integer
---@field is_new boolean? the function has made it
---@field callee tidemill.Callee? if it is a closure that the function has made
---@field argument integer? it is this argument, or a part of it
---@field variable tidemill.Variable? it is the value of this variable, or a part of it
---@field may_be_table boolean? with a variable; a coroutine or an array of the FFI counts too
---@field may_be_scalar boolean? with a variable
---@field side_tables table<ffi.cdata*, true>? those that it may be
---@field is_sample boolean? it is a member of a large table, or a part of one; it may be any value
---@field sampled tidemill.Set? the large tables that it is a member of
---@field parent tidemill.Object? with a variable: the object that it was first read from
---@field site tidemill.Site? where that happened

--- A list without repeats, in which each element is also a key. Sets only grow.
---@alias tidemill.Set table

--- These count how often an object was offered to a set, how often anything has grown, and how
--- often a set was too full. An analysis ends when a pass leaves `growth` unchanged.
M.work, M.growth, M.overflows = 0, 0, 0

---@param set tidemill.Set
---@param element table|function
local function insert(set, element)
   if set[element] then return end
   set[element], set[#set + 1], M.growth = true, element, M.growth + 1
end

---@param set tidemill.Set
---@param object tidemill.Object
function M.add(set, object)
   M.work = M.work + 1
   if #set < (object.variable and 2 * SET_MAX or SET_MAX) then return insert(set, object) end
   if not set[object] then M.overflows = M.overflows + 1 end
end

---@param set tidemill.Set
---@param other tidemill.Set?
function M.add_all(set, other)
   for _, element in ipairs(other or {}) do M.add(set, element) end
end

---@param object table the fields that are not empty
---@return tidemill.Object
function M.new(object)
   object.stored, object.members, object.inherits, object.values = {}, {}, {}, {}
   object.forwards, object.keys, object.depth = {}, {}, object.depth or 0
   return object
end

--- Note a value that an object of a variable may be. Other code may put a table in place of nil.
---@param object tidemill.Object
---@param value any
function M.note(object, value)
   local is_table = type(value) == "table" and not rawequal(value, null)
   if is_table or type(value) == "function" then insert(object.values, value) end
   object.may_be_scalar = object.may_be_scalar or SCALARS[type(value)]
   local can_change = is_table or library.is_resumable(value) or library.is_memory(value)
   if (can_change or value == nil) and not object.may_be_table then
      object.may_be_table, M.growth = true, M.growth + 1
   end
   local side_table = library.side_table_in(value)
   if side_table then
      object.side_tables = object.side_tables or {}
      object.side_tables[side_table] = true
   end
end

--- Add the objects of variables, and the new tables, among some objects to a set.
---@param set tidemill.Set
---@param objects tidemill.Set?
function M.add_tables(set, objects)
   for _, object in ipairs(objects or {}) do
      if object.variable or object.is_new then M.add(set, object) end
   end
end

--- The objects that each result of a library function may be, beside a new value. An unknown
--- function may return the captured tables that it gets.
---@param effect tidemill.LibraryEffect
---@param arguments tidemill.Tuple
---@param members tidemill.Set? of the first argument
---@return tidemill.Set?
function M.given_by(effect, arguments, members)
   if effect.gives == "members" then return members end
   local given = {}
   for _, set in ipairs(arguments) do
      for _, object in ipairs(set) do
         local is_given = effect.gives or effect.is_unknown and object.may_be_table
         given[#given + 1] = is_given and object or nil
      end
   end
   return given
end

---@param value any
---@param name string
---@return any
function M.metamethod(value, name)
   local metatable = debug.getmetatable(value)
   return metatable and rawget(metatable, name)
end

--- Note what `t[key]` gives now. ANY also gives the keys, and nil if the table is empty or huge.
---@param part tidemill.Object
---@param t table
---@param key any
---@return boolean is_found
local function note_member(part, t, key)
   local count = 0
   for own_key, value in next, key == ANY and t or { rawget(t, key) } do
      if count == MEMBERS_MAX or count > 0 and #part.values >= MEMBERS_MAX then
         if type(value) == "function" then M.overflows = M.overflows + 1 end
         M.note(part, nil)
         part.is_sample, part.sampled = true, part.sampled or {}
         insert(part.sampled, t)
         break
      end
      if type(own_key) == "table" then M.note(part, own_key) end
      M.note(part, value)
      count = count + 1
   end
   return count > 0
end

--- Like note_member, with the tables that `t` inherits from.
---@param part tidemill.Object
---@param t any
---@param key any
---@return boolean is_found
---@return function? handler the script's __index that may be called
local function look_up(part, t, key)
   local is_found = false
   for _ = 1, INHERITANCE_MAX do
      if type(t) ~= "table" then break end
      is_found = note_member(part, t, key) or is_found
      if is_found and key ~= ANY then return true end
      t = M.metamethod(t, "__index")
   end
   return is_found, library.is_of_script(t) and t or nil
end

--- Read a member of a variable's object. Each site has one object for each variable.
---@param site tidemill.Site
---@param object tidemill.Object
---@param key any
---@param into tidemill.Set
---@param is_inherited boolean? then a missing member is none
local function read_part(site, object, key, into, is_inherited)
   local part = site.parts[object.variable]
      or M.new { variable = object.variable, parent = object, site = site }
   site.parts[object.variable] = part
   part.is_sample = part.is_sample or object.is_sample
   local has_any = false
   for _, value in ipairs(object.values) do
      local is_found, handler = look_up(part, value, key)
      if handler then insert(site.handlers, handler) end
      has_any = has_any or is_found
   end
   if is_inherited and not has_any then return end
   if object.may_be_table and not has_any then M.note(part, nil) end
   M.add(into, part)
end

--- Read what the function has stored in an object.
---@param object tidemill.Object
---@param key any
---@param into tidemill.Set
local function read_stored(object, key, into)
   for stored_key, set in next, object.stored do
      local may_be_same = key == ANY or stored_key == ANY or stored_key == key
      if may_be_same then M.add_all(into, set) end
   end
end

--- Read what an object gets from the __index of its metatable. A captured class is a member of
--- itself, so what a computed key gives of it is only one possibility beside an unknown value.
---@param site tidemill.Site
---@param parent tidemill.Object
---@param key any
---@param into tidemill.Set
local function read_inherited(site, parent, key, into)
   read_stored(parent, key, into)
   if parent.inherits[1] then M.overflows = M.overflows + 1 end -- a longer chain is not followed
   if parent.variable then read_part(site, parent, key, into, true) end
   if parent.is_new or parent.variable and key ~= ANY then return end
   parent.members[key] = parent.members[key]
      or M.new { argument = parent.argument, depth = DEPTH_MAX }
   M.add(into, parent.members[key])
end

--- Add what a member of some objects may be to a set. The site gets the `handlers` of __index.
---@param site tidemill.Site
---@param objects tidemill.Set
---@param key any
---@param into tidemill.Set
function M.read(site, objects, key, into)
   for _, object in ipairs(objects) do
      if object.variable then
         read_part(site, object, key, into)
      elseif not object.is_new then
         object.members[key] = object.members[key] or object.depth == DEPTH_MAX and object
            or M.new { argument = object.argument, depth = object.depth + 1 }
         M.add(into, object.members[key])
      end
      read_stored(object, key, into)
      for _, parent in ipairs(object.inherits) do read_inherited(site, parent, key, into) end
   end
end

--- Add the keys that the function has given some objects to a set.
---@param objects tidemill.Set
---@param into tidemill.Set
function M.read_keys(objects, into)
   for _, object in ipairs(objects) do M.add_all(into, object.keys) end
end

---@param objects tidemill.Set
---@param key any
---@param values tidemill.Set?
function M.store(objects, key, values)
   for _, object in ipairs(objects) do
      object.stored[key] = object.stored[key] or {}
      M.add_all(object.stored[key], values)
   end
end

return M
