--- The option `frame`: how binary input is cut into records (engine/pipeline/format/framing.h), and
--- how outputs join records.
local options = require "tidemill.api.options"

local char, floor = string.char, math.floor

local M = {}

local BYTES_MAX = 8 * 2 ^ 20 -- LIMIT_FRAME_BYTES_MAX

local FIELDS = {
   size = { type = "integer", min = 1, max = BYTES_MAX },
   length = { type = "choice", 1, 2, 4, "varint" },
   order = { type = "choice", "big", "little" },
}

---@class tidemill.Framing
---@field kind "message"|"line"|"fixed"|"big"|"little"|"varint"
---@field size integer? of a fixed frame, or of a length

---@param what string the method, for messages
---@param frame any
---@return tidemill.Framing
function M.check(what, frame)
   if frame == "message" or frame == "line" then return { kind = frame } end
   local given = type(frame) == "table" and options.check(what .. ": frame", FIELDS, frame) or {}
   if (given.size == nil) == (given.length == nil) then
      options.fail('%s: frame must be "line", "message", { size = BYTES } or { length = 1, 2, 4 or '
         .. '"varint" }', what)
   elseif given.order and type(given.length) ~= "number" then
      options.fail("%s: frame: order is only for a length of 1, 2 or 4 bytes", what)
   end
   if given.size then return { kind = "fixed", size = given.size } end
   if given.length == "varint" then return { kind = "varint" } end
   return { kind = given.order or "big", size = given.length }
end

--- The text that framing_of reads.
---@param framing tidemill.Framing?
---@return string?
function M.text(framing)
   return framing and framing.kind .. (framing.size and " " .. framing.size or "")
end

---@param n integer
---@return string
local function varint(n)
   if n < 128 then return char(n) end
   return char(n % 128 + 128) .. varint(floor(n / 128))
end

---@param framing tidemill.Framing
---@param n integer
---@return string
local function length_of(framing, n)
   if framing.kind == "varint" then return varint(n) end
   local low, middle, high = n % 256, floor(n / 256) % 256, floor(n / 65536)
   if framing.kind == "big" then return char(0, high, middle, low):sub(-framing.size) end
   return char(low, middle, high, 0):sub(1, framing.size)
end

--- Make the function that puts a payload into its frame, and raises an error if it does not fit. A
--- line gets no line end.
---@param framing tidemill.Framing
---@return fun(payload: string): string
function M.wrapper(framing)
   local kind, size = framing.kind, framing.size
   local has_length = kind == "big" or kind == "little" or kind == "varint"
   local most = has_length and math.min(256 ^ (size or 4) - 1, BYTES_MAX)
   return function(payload)
      if kind == "fixed" and #payload ~= size then
         error(("the record has %d bytes, but each frame has %d"):format(#payload, size), 0)
      elseif has_length and #payload > most then
         error(("the record has %d bytes, but a frame has at most %d"):format(#payload, most), 0)
      elseif kind == "line" and payload:find("\n", 1, true) then
         error('the record has a line end, but frame is "line"', 0)
      end
      return has_length and length_of(framing, #payload) .. payload or payload
   end
end

return M
