--- The characters of a text in UTF-8, for messages and displays.
local abi = require "tidemill.abi"

local M = {}

local after = abi.ffi.new("uint32_t[1]")

--- The first bytes of a text, without the last character if it has several: it may be incomplete.
---@param text string
---@param size integer
---@return string
function M.head(text, size) return (text:sub(1, size):gsub("[\192-\255][\128-\191]*$", "")) end

--- The text; or, if it has more than `size` bytes, its head and "...".
---@param text string
---@param size integer
---@return string
function M.shorten(text, size) return #text <= size and text or M.head(text, size) .. "..." end

--- The character that begins at a byte. Half of a surrogate pair is not valid.
---@param text string
---@param at integer from 1 to #text
---@return string? character nil if the bytes there are not valid
function M.at(text, at)
   local point = abi.C.mill_utf8_decode(text, #text, at - 1, after)
   if point < 0 or point >= 0xd800 and point <= 0xdfff then return nil end
   return text:sub(at, after[0])
end

return M
