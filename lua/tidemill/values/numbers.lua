--- Numbers of any kind: Lua numbers, 64-bit integers, long integers and decimals. This file passes
--- them between Lua and C (engine/pipeline/data/numbers.h).
local abi = require "tidemill.abi"
local decimals = require "tidemill.values.decimals"
local integers = require "tidemill.values.integers"
local longs = require "tidemill.values.longs"
local marshal = require "tidemill.values.marshal"

local ffi, C = abi.ffi, abi.C
local type, error, tonumber = type, error, tonumber
local NUMBER, INT64, UINT64, PACKED = abi.NUMBER, abi.INT64, abi.UINT64, abi.PACKED
local is_decimal, is_long, is_integer = decimals.is_one, longs.is_one, integers.is_one

local M = {}

local buffer = abi.new_buffer(128)
local cell = ffi.new("struct mill_cell")

--- Whether a value is a number, but not a Lua number.
---@param v any
---@return boolean
function M.is_exact(v)
   return type(v) == "cdata" and (is_decimal(v) or is_integer(v) or is_long(v))
end

--- Whether a value is a whole that needs a mark to be read back as one (wholes.lua).
---@param v any
---@return boolean
function M.needs_mark(v) return not integers.are_all_whole and longs.is_whole(v) end

--- The nearest Lua number.
---@param v number|ffi.cdata*
---@return number
function M.near(v)
   if is_decimal(v) then return (decimals.near(v)) end
   if is_long(v) or is_integer(v) then return (longs.near(v)) end
   return (tonumber(v))
end

--- Whether a value is a long whole. C adds one exactly only if it has the mark.
---@param v any
---@return boolean
function M.is_long_whole(v) return is_long(v) and longs.is_whole(v) end

--- Append a whole with its mark.
---@param b ffi.cdata* struct buffer *
---@param v ffi.cdata*
function M.pack_marked(b, v)
   local text = tostring(v)
   C.mill_pack_sum(b, M.near(v), text, #text)
end

--- Append a decimal, a long integer or a whole that needs a mark as msgpack.
---@param b ffi.cdata* struct buffer *
---@param v ffi.cdata*
function M.pack(b, v)
   if is_decimal(v) then
      C.mill_pack_decimal(b, decimals.for_c(v))
   elseif M.needs_mark(v) then
      M.pack_marked(b, v)
   else
      local text, size = longs.text_of(v)
      C.mill_pack_long_text(b, text, size)
   end
end

local function to_packed_cell(v, pack)
   C.mill_buffer_clear(buffer)
   pack(buffer, v)
   cell.kind, cell.ptr, cell.len = PACKED, C.mill_buffer_data(buffer), C.mill_buffer_size(buffer)
   return cell
end

--- A number as a cell, which is valid until the next call.
---@param v number|ffi.cdata*
---@return ffi.cdata*
function M.to_cell(v)
   if type(v) == "number" or is_integer(v) then return (integers.to_cell(v)) end
   return (to_packed_cell(v, M.pack))
end

--- Like M.to_cell, for a number that the script gets back.
---@param v number|ffi.cdata*
---@return ffi.cdata*
function M.to_kept_cell(v) return M.needs_mark(v) and to_packed_cell(v, M.pack) or M.to_cell(v) end

--- Like M.to_cell, for a number that C adds to a sum.
---@param v number|ffi.cdata*
---@return ffi.cdata*
function M.to_summand(v)
   return M.is_long_whole(v) and to_packed_cell(v, M.pack_marked) or M.to_cell(v)
end

--- The number in a cell; nil if it is empty. One of the kind BAD raises its error.
---@param c ffi.cdata*
---@return number|ffi.cdata*|nil
function M.of_cell(c)
   local kind = c.kind
   if kind == NUMBER then return c.num end
   if kind == INT64 or kind == UINT64 then return (integers.of_cell(c)) end
   if kind == abi.EMPTY then return nil end
   if kind ~= PACKED then error(ffi.string(c.ptr, c.len), 0) end
   return (marshal.unpack_cell(c))
end

local function take_buffer()
   return (marshal.unpack(C.mill_buffer_data(buffer), C.mill_buffer_size(buffer)))
end

--- The decimal or long integer that a cursor has just read.
---@param cursor ffi.cdata*
---@return ffi.cdata*
function M.at(cursor)
   C.mill_buffer_clear(buffer)
   C.mill_pack_exact_at(buffer, cursor)
   return (take_buffer())
end

--- The long integer of a text that mill_text_integer has found to be one.
---@param text string
---@return ffi.cdata*
function M.long_of(text)
   C.mill_buffer_clear(buffer)
   C.mill_pack_long_text(buffer, text, #text)
   return (take_buffer())
end

local read = ffi.new("struct mill_cell")

--- The number of a text, with all its digits if it is whole.
---@param text string
---@param near number its nearest Lua number
---@return number|ffi.cdata*
function M.of_text(text, near)
   if near < 2 ^ 53 and near > -2 ^ 53 then return near end
   C.mill_text_integer(text, #text, read)
   if read.kind == INT64 or read.kind == UINT64 then return (integers.of_cell(read)) end
   if bit.band(read.known, abi.IS_EXACT) ~= 0 then return (M.long_of(text)) end
   return near
end

--- The nearest Lua number, and a rest. Such pairs sort as the numbers do.
---@param v number|ffi.cdata*
---@return number near, number rest
function M.split(v)
   if is_decimal(v) then return decimals.near(v), (C.mill_decimal_rest(decimals.for_c(v))) end
   return M.near(v), (C.mill_number_rest(M.to_cell(v)))
end

--- Add a number to an exact sum (engine/pipeline/data/aggregate/exact_sum.h).
---@param sum ffi.cdata* struct mill_sum *
---@param v number|ffi.cdata*
function M.add_to(sum, v)
   if type(v) == "number" then
      C.mill_sum_number(sum, v)
   elseif is_decimal(v) then
      C.mill_sum_decimal(sum, decimals.for_c(v))
   else
      C.mill_sum_add(sum, M.to_summand(v))
   end
end

return M
