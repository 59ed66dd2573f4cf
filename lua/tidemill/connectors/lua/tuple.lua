--- Lists of texts, as engine/connectors/lua/tuple.h has them.
local M = {}

local band, rshift, byte, char, sub = bit.band, bit.rshift, string.byte, string.char, string.sub

---@param list (string|number|boolean)[] false becomes an empty text
---@return string
function M.pack(list)
   local parts = {}
   for i, value in ipairs(list) do
      local text = type(value) == "number" and ("%.17g"):format(value) or tostring(value or "")
      local n = #text
      parts[3 * i - 2] = char(rshift(n, 24), band(rshift(n, 16), 255), band(rshift(n, 8), 255),
         band(n, 255))
      parts[3 * i - 1] = text
      parts[3 * i] = "\0"
   end
   return table.concat(parts)
end

---@param bytes string
---@return string[]
function M.unpack(bytes)
   local list, count, at = {}, 0, 1
   while at <= #bytes do
      local a, b, c, d = byte(bytes, at, at + 3)
      local size = ((a * 256 + b) * 256 + c) * 256 + d
      count = count + 1
      list[count], at = sub(bytes, at + 4, at + 3 + size), at + 5 + size
   end
   return list
end

return M
