--- Two tables for JSON values that Lua does not have.
local getmetatable, rawequal = getmetatable, rawequal

local M = {}

--- JSON null in arrays and objects, which cannot hold nil.
M.null = setmetatable({}, {
   __tostring = function() return "null" end,
   __newindex = function() error("mill.null cannot be changed", 2) end,
   __metatable = false,
})

--- Whether a table is null. LuaJIT must allocate a table to compare it with another one, but it
--- knows that a new table has no metatable.
function M.is_null(t) return getmetatable(t) == false and rawequal(t, M.null) end

--- The metatable of a table that is an object: without it, an empty table is an array.
M.OBJECT = { __metatable = false }

-- In a state, only an empty table stays so marked. The objects that a call of map_with_state makes
-- lose the mark after it, so that the state need not be written and read to get that right.
local NOTED_MAX = 4096
local noted = { count = 0, room = 0 }

local function clear_one(i, unmarks)
   local t = noted[i]
   noted[i] = false
   if unmarks and debug.getmetatable(t) == M.OBJECT and next(t) ~= nil then
      debug.setmetatable(t, nil)
   end
end

--- Most calls make one object. It takes no loop, which would end the trace of the calls.
local function clear_noted(unmarks)
   clear_one(1, unmarks)
   for i = 2, noted.count do clear_one(i, unmarks) end
   noted.count = 0
end

--- Note the objects that are made from here on, and forget those before.
function M.begin_noting()
   if noted.count > 0 then clear_noted(false) end
   noted.room = NOTED_MAX
end

--- Remove the mark from the noted objects that have members.
function M.end_noting()
   if noted.count > 0 then clear_noted(true) end
   noted.room = 0
end

--- Note a new table if it may have the mark. @return table t
function M.note(t)
   local count = noted.count
   if count < noted.room and getmetatable(t) == false then
      noted[count + 1], noted.count = t, count + 1
   end
   return t
end

--- Mark a new table as an object. @return table t
function M.object(t) return (M.note(setmetatable(t, M.OBJECT))) end

return M
