--- The metamethods that the analysis does not follow, and what a call may reach through them.
local bytecode = require "tidemill.analysis.bytecode"
local collections = require "tidemill.values.collections"
local library = require "tidemill.analysis.library"

local M = {}

local TABLES_MAX = 10000 -- that are searched; the nearest come first

M.UNFOLLOWED = collections.set_of "__newindex __add __sub __mul __div __mod __pow __unm \z
   __concat __len __eq __lt __le __tostring __pairs __ipairs __gc"

--- Whether a table has such a metamethod of the script, or a function sets one.
---@param value any
---@return boolean
function M.has_one(value)
   local found = false
   if library.is_of_script(value) then
      bytecode.each_function(value --[[@as function]], function(list)
         for _, ins in ipairs(list) do found = found or M.UNFOLLOWED[ins.constant] or false end
      end)
   elseif type(value) == "table" then
      for name in pairs(M.UNFOLLOWED) do
         local method = rawget(value, name)
         found = found or type(method) == "table" or library.is_of_script(method)
      end
   end
   return found
end

--- Some tables, and those that they lead to by members and metatables.
---@param loaded table<table, true>
---@return table[]
local function held_by(loaded)
   local list, seen = {}, {}
   local function add(value)
      if type(value) == "table" and not seen[value] then
         list[#list + 1], seen[value] = value, true
      end
   end
   for t in pairs(loaded) do add(t) end
   for i, t in ipairs(list) do
      if i > TABLES_MAX then break end
      add(debug.getmetatable(t))
      for _, member in next, t do add(member) end
   end
   return list
end

--- A table's metatable and its own __index, through which a side table may be inherited.
---@param t any
---@return any[]
local function parents_of(t)
   if type(t) ~= "table" then return {} end
   local list = { debug.getmetatable(t) }
   list[#list + 1] = rawget(t, "__index")
   return list
end

--- Sort the functions of the script and the side tables in a table by their names. An object with
--- metamethods may read its own side tables by any key, so these count at once.
---@param named table<any, any[]>
---@param found any[]
---@param t table
local function add_members(named, found, t)
   for name, value in next, t do
      local is_side_table = library.side_table_in(value)
      if is_side_table and M.has_one(debug.getmetatable(t)) then
         found[#found + 1] = value
      elseif is_side_table or library.is_of_script(value) then
         named[name] = named[name] or {}
         table.insert(named[name], value)
      end
   end
end

--- Find what a call may use through the tables that it loads. These are their metamethods, each
--- member that a metamethod names, and each side table that is an __index.
---@param loaded table<table, true>
---@return any[] found functions of the script, and side tables
function M.hidden_in(loaded)
   local found, named = {}, {}
   local function take(name)
      for _, value in ipairs(named[name] or {}) do found[#found + 1] = value end
      named[name] = nil
   end
   local function take_named(list)
      for _, ins in ipairs(list) do
         if type(ins.constant) == "string" then take(ins.constant) end
      end
   end
   for t in pairs(loaded) do
      for _, parent in ipairs((collections.reached(parents_of(t), parents_of))) do
         found[#found + 1] = library.side_table_in(parent)
      end
   end
   for _, t in ipairs(held_by(loaded)) do add_members(named, found, t) end
   for name in pairs(M.UNFOLLOWED) do take(name) end
   for _, value in ipairs(found) do
      if type(value) == "function" then bytecode.each_function(value, take_named) end
   end
   return found
end

return M
