--- Sorts rows by key. They go to disk when there are many (engine/pipeline/script/row_sorter.c).
local abi = require "tidemill.abi"
local marks = require "tidemill.values.marks"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C
local rawequal, null, pack = rawequal, marks.null, values.pack

local M = {}

local Sorter = {}
Sorter.__index = Sorter

local KEY_MAX, ROW_MAX = 64 * 2 ^ 10, 17 * 2 ^ 20
local key_buffer = abi.new_buffer(KEY_MAX)
local row_buffer = abi.new_buffer(ROW_MAX)

---@param folder string for what does not fit into memory
---@param descending boolean? whether the largest key comes first
function M.new(folder, descending)
   local native = ffi.gc(C.mill_sorter_create(folder, descending or false), C.mill_sorter_free)
   return setmetatable({ native = native }, Sorter)
end

function Sorter:check(rc)
   if rc < 0 then error(ffi.string(C.mill_sorter_error(self.native)), 0) end
   return rc
end

--- Add a row. Of one key, rows come by their input, and then in the order in which they were added.
function Sorter:add(key, input, a, b, window)
   values.key(key_buffer, key)
   C.mill_buffer_clear(row_buffer)
   C.mill_pack_array(row_buffer, 3)
   pack(row_buffer, a)
   pack(row_buffer, b)
   pack(row_buffer, window)
   self:check(C.mill_sorter_add(self.native, key_buffer, input, row_buffer))
end

local function value(v)
   if rawequal(v, null) then return nil end
   return v
end

--- An iterator over the sorted rows: whether the key is another one than before, the input, and
--- the row; nil at the end.
function Sorter:each()
   local row = ffi.new("struct mill_sorted")
   return function()
      if self:check(C.mill_sorter_next(self.native, row)) == 0 then return nil end
      local before = views.copy_from_c(true)
      local _, list = values.unpack(ffi.string(row.ptr, row.len))
      views.copy_from_c(before)
      return row.is_first, row.input, list[1], value(list[2]), value(list[3])
   end
end

return M
