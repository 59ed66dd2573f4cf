--- Iterates over the objects in an array of a record, without a list or a view of each. One pass
--- reads the wanted fields of all objects into cells, and one table stands for each object in turn.
--- So this is only for loops that do nothing with an object but to read fields by constant names
--- (compile/element_loops.lua).
local abi = require "tidemill.abi"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C
local str, band, list_field = ffi.string, bit.band, views.list_field
local STRING, NUMBER, EMPTY, BOOLEAN = abi.STRING, abi.NUMBER, abi.EMPTY, abi.BOOLEAN
local IS_EXACT = abi.IS_EXACT

local M = {}

M.FIELDS_MAX = 32 -- WANTED_MAX of data/json/json_find.c
local CELLS_MAX = 1024 -- a longer array becomes a list

local rows_type = ffi.typeof(([[
   struct { int32_t count, width, at; struct mill_cell cells[%d]; }
]]):format(CELLS_MAX))

-- An element is {rows, the place of each field in a row}. A row begins with the object's text.
local Element = {}

function Element.__index(self, name)
   local rows = self[1]
   local c = rows.cells[rows.at + self[2][name]]
   local kind = c.kind
   if kind == STRING then return (str(c.ptr, c.len)) end
   if kind == NUMBER and band(c.known, IS_EXACT) == 0 then return c.num end
   if kind == EMPTY then return nil end
   if kind == BOOLEAN then return c.len ~= 0 end
   local object = rows.cells[rows.at]
   return views.of_chunk(object.ptr, object.len)[name]
end

---@param element table
---@param i integer
---@return integer?, table?
local function step(element, i)
   local rows = element[1]
   if i >= rows.count then return end
   rows.at = i * rows.width
   return i + 1, element
end

--- Make the function that begins a loop over `ipairs(record[field])`. Each call ends the loop of
--- the call before it.
---@param field string
---@param names string[] the different fields that the loop reads
---@param otherwise function begins the loop if the field is not an array of objects in a view
---@return fun(record: any): function, any, integer
function M.iterator(field, names, otherwise)
   assert(#names <= M.FIELDS_MAX)
   local fields = ffi.gc(C.mill_fields_create(), C.mill_fields_destroy)
   local rows, places = rows_type(0, 1 + #names) --[[@as table]], {}
   for place, name in ipairs(names) do
      C.mill_fields_want(fields, name, #name)
      places[name] = place
   end
   local element = setmetatable({ rows, places }, Element)
   return function(record)
      local list = list_field(record, field)
      rows.count = list and C.mill_fields_read_list(fields, list, rows.cells, CELLS_MAX) or 0
      if rows.count == 0 then return otherwise(record) end
      return step, element, 0
   end
end

return M
