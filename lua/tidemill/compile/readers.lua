--- Functions that loops call to read cells, keys and groups as Lua values, and to write states.
--- They need the worker's control block and the functions of C.
local abi = require "tidemill.abi"
local integers = require "tidemill.values.integers"
local marshal = require "tidemill.values.marshal"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C
local type, error = type, error
local null = values.null
local NUMBER, STRING, RECORD = abi.NUMBER, abi.STRING, abi.RECORD
local INT64, UINT64, PACKED = abi.INT64, abi.UINT64, abi.PACKED

local M = {}

local ANY = 0xffffffff -- in ctl.skip_j: all elements

--- Makes a function that ends the job, because a running value of a table contains a view.
function M.refuse_slot(host, stage)
   return function(path) host.refuse_view(path, stage) end
end

--- @param of_chunk function(text, size, cell): makes the view of a record
local function make_value_of(of_chunk)
   local str = ffi.string
   local unpack_cell, from_c = marshal.unpack_cell, views.from_c
   return function(c)
      if c.kind == PACKED then return (unpack_cell(c, from_c)) end
      if c.kind == STRING then return (str(c.ptr, c.len)) end
      if c.kind == NUMBER then return c.num end
      if c.kind == 0 then return nil end
      if c.kind == RECORD then return (of_chunk(c.ptr, c.len, c)) end
      if c.kind == INT64 or c.kind == UINT64 then return (integers.of_cell(c)) end
      return (unpack_cell(c, from_c))
   end
end

--- Make a function like `value_of`, for a loop that takes one record after the other.
---@param parsed tidemill.ParsedFields? that may come with the records
---@return fun(c: ffi.cdata*): any
local function make_reader(parsed) return make_value_of(views.reader(parsed)) end

--- Add the functions that read a group's values and state, and write its new state.
local function add_groups(rt, host, linker)
   local value_of = rt.value_of

   local function list_of(cells, first, count)
      local list = {}
      for p = 0, count - 1 do
         local c = cells[first + p]
         if c.kind == NUMBER then
            list[p + 1] = c.num
         else
            local v = value_of(c)
            if v == nil then v = null end -- in a list it would be a hole
            list[p + 1] = v
         end
      end
      return list
   end

   function rt.values_of(g, cells)
      return list_of(cells, g.first, g.count)
   end

   function rt.sides_of(g, cells)
      return {
         left = list_of(cells, g.first, g.left),
         right = list_of(cells, g.first + g.left, g.count - g.left),
      }
   end

   function rt.state_of(g)
      local s = g.state
      if s.kind == 0 then return nil end
      if s.kind == NUMBER then return s.num end
      return (value_of(s))
   end

   local value, arena, pack = linker.value, linker.arena, values.pack_kept
   local function refuse(path) host.refuse_view(path) end
   local function keep(g, v, captured)
      if type(v) == "number" then
         C.mill_state_number(g, v)
         return true, false
      end
      C.mill_buffer_clear(value)
      local changes = pack(value, v, refuse, captured)
      return C.mill_state_packed(g, arena, value) == 0, changes
   end

   --- @return boolean? as values.pack_kept
   function rt.set_state(g, v, captured)
      if v == nil then
         C.mill_state_remove(g)
         return false
      end
      local fits, changes = keep(g, v, captured)
      if not fits then error("the state is larger than 16 MiB", 0) end
      return changes
   end

   -- Keep a merged part of a window. If it is too large, the whole window is lost: the other parts
   -- alone would give a wrong result.
   function rt.keep_part(g, v)
      if not keep(g, v) then C.mill_state_lose(g) end
   end
end

--- Add all functions of this file.
---@param rt table functions by their names in loops
---@param linker table control, value and arena of the worker
function M.make(rt, host, linker)
   local ctl, read_key = linker.control, marshal.read_key
   rt.value_of, rt.make_reader = make_value_of(views.of_chunk), make_reader

   function rt.key_of(g)
      local key, size = g.key, g.key_len
      local number = C.mill_key_as_number(key, size)
      if number == number then return number end
      return (read_key(key, size))
   end

   add_groups(rt, host, linker)

   local skipped = host.skipped
   function rt.skipped(depth)
      for d = 0, depth - 1 do
         if ctl.skip_j[d] ~= ANY and ctl.skip_j[d] ~= ctl.j[d] then return end
      end
      error(skipped, 0)
   end

   local late = host.late
   function rt.is_late() error(late, 0) end
end

return M
