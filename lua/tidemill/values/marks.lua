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
--- knows that a new one has no metatable.
function M.is_null(t) return getmetatable(t) == false and rawequal(t, M.null) end

--- The metatable of a table that is an object: without it, an empty table is an array.
M.OBJECT = { __metatable = false }

return M
