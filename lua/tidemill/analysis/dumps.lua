--- Reads what string.dump makes of a function. Only a dump tells where an upvalue comes from.
local ffi = require "ffi"

local M = {}

---@alias tidemill.Code function or the prototype of one, which jit.util takes in its place

-- The high byte of an upvalue: PROTO_UV_LOCAL, and that with PROTO_UV_IMMUTABLE.
local IS_LOCAL, IS_CONSTANT = 0x80, 0xc0
M.IS_CONSTANT = IS_CONSTANT

--- A number as bytecode has it, seven bits to a byte.
---@param code string
---@param at integer
---@return integer value
---@return integer after where the code goes on
local function read_number(code, at)
   local value, weight = 0, 1
   while true do
      local byte = code:byte(at)
      value, at = value + byte % 128 * weight, at + 1
      if byte < 128 then return value, at end
      weight = weight * 128
   end
end
M.read_number = read_number

--- The places of the pieces of a dumped function; it comes after the functions in it.
---@param code string
---@return table<string, integer> pieces {size, frame, debug_size, lines, instructions,
---   upvalues, upvalue_names}
function M.find_pieces(code)
   local _, at = read_number(code, 5) -- flags
   local size, name_at = read_number(code, at) -- of the chunk
   local pieces = {}
   at = name_at + size
   while code:byte(at) ~= 0 do
      pieces.size = at
      size, at = read_number(code, at)
      pieces.frame, at = at + 2, at + size
   end
   local last, count = at, 0
   at = pieces.frame + 2
   for _ = 1, 3 do count, at = read_number(code, at) end -- constants, numbers, instructions
   pieces.debug_size = at
   local debug_size, lines_at = read_number(code, at)
   pieces.lines, at = lines_at, lines_at
   if debug_size > 0 then
      size, at = read_number(code, select(2, read_number(code, at))) -- how many lines it has
      local line_bytes = size < 2 ^ 8 and 1 or size < 2 ^ 16 and 2 or 4
      pieces.upvalue_names = last - debug_size + count * line_bytes
   end
   pieces.instructions, pieces.upvalues = at, at + 4 * count
   return pieces
end

---@param f tidemill.Code
---@return string? code the bytecode of a function, if this module knows its form
function M.of(f)
   local code = string.dump(f)
   return code:sub(1, 4) == "\27LJ\2" and ffi.abi("le") and code or nil
end

---@class tidemill.Upvalue where a function's upvalue comes from, in the function around it
---@field register integer? of a local
---@field upvalue integer? or the number of an upvalue, from 1
---@field is_immutable boolean? the local is never assigned; nil for an upvalue

---@param f tidemill.Code
---@return tidemill.Upvalue[]
function M.upvalues(f)
   local code, list = assert(M.of(f), "a dump has an unknown form"), {}
   local pieces = M.find_pieces(code)
   for i = 1, code:byte(pieces.frame + 1) do
      local number, flags = code:byte(pieces.upvalues + 2 * i - 2, pieces.upvalues + 2 * i - 1)
      list[i] = flags < IS_LOCAL and { upvalue = number + 1 }
         or { register = number, is_immutable = flags >= IS_CONSTANT }
   end
   return list
end

return M
