--- Writes the function of a format (items.lua). Only numbers of the format get into its text.
--- For unpack(">H"), it is in short:
---
---     if at + 2 > #s then fail(...) end
---     local b1, b0 = byte(s, at + 1, at + 2) at = at + 2
---     return b0 + b1 * 256, at + 1
local M = {}

local LOCALS_MAX = 100 -- more values are kept in a table
local WAITING_BYTES_MAX = 24 -- each needs a register

local HEAD = "local convert, byte, char, sub, find, rep, band, rshift, unpack = ...\n"
local TOO_SHORT = "if at + %s > #s then convert.fail(2, 'unpack', 'data string too short') end"

---@alias tidemill.AddCode fun(format: string, ...)

---@return tidemill.AddCode add, fun(conversions: table): function finish
local function begin()
   local lines = {}
   return function(format, ...) lines[#lines + 1] = format:format(...) end, function(conversions)
      local make = assert(loadstring(HEAD .. table.concat(lines, "\n"), "=tidemill.packing"))
      return make(conversions, string.byte, string.char, string.sub, string.find, string.rep,
         bit.band, bit.rshift, unpack)
   end
end

--- Give each item with a value its `variable`, and its number as an `argument` of pack.
---@param items table[]
---@return string[] variables
local function name_values(items)
   local names = {}
   for _, item in ipairs(items) do
      if item.kind ~= "padding" then
         names[#names + 1] = (#items > LOCALS_MAX and "v[%d]" or "v%d"):format(#names + 1)
         item.variable, item.argument = names[#names], #names + 1
      end
   end
   return names
end

--- List the bytes of a number in the item's order.
---@param item tidemill.PackItem
---@param write fun(place: integer): string the lowest byte has place 0
---@return string
local function list_bytes(item, write)
   local list = {}
   for i = 1, item.size do list[i] = write(item.is_big and item.size - i or i - 1) end
   return table.concat(list, ", ")
end

---@param first integer
---@param last integer
---@return string sum of the bytes in these places
local function word(first, last)
   local terms = {}
   for i = first, last do terms[#terms + 1] = ("b%d * 2^%d"):format(i, 8 * (i - first)) end
   return table.concat(terms, " + ")
end

---@param add tidemill.AddCode
---@param item table
local function read_number(add, item)
   local size, v, top = item.size, item.variable, math.min(item.size, 8) - 1
   add("local %s = byte(s, at + 1, at + %d) at = at + %d",
      list_bytes(item, function(place) return "b" .. place end), size, size)
   if item.kind == "signed" then add("b%d = b%d - 2 * band(b%d, 128)", top, top, top) end
   for place = 8, size - 1 do
      add("if b%d ~= (b7 < 0 and 255 or 0) then convert.fail(2, 'unpack', "
         .. "'%d-byte integer does not fit into 64 bits') end", place, size)
   end
   if size > 6 then
      add("%s = convert.%s(%s, %s)", v, item.kind == "float" and "double" or "integer",
         word(4, top), word(0, 3))
   else
      add(item.kind == "float" and "%s = convert.float(%s)" or "%s = %s", v, word(0, top))
   end
end

---@param add tidemill.AddCode
---@param item table
local function read_item(add, item)
   local kind, v = item.kind, item.variable
   if item.alignment > 1 then add("at = at + band(0 - at, %d)", item.alignment - 1) end
   add(TOO_SHORT, item.size)
   if kind == "padding" then
      add("at = at + %d", item.size)
   elseif kind == "fixed" then
      add("%s, at = sub(s, at + 1, at + %d), at + %d", v, item.size, item.size)
   elseif kind == "zero_ended" then
      add([[local zero = find(s, "\0", at + 1, true)]])
      add([[if not zero then convert.fail(2, "unpack", "unfinished string for format 'z'") end]])
      add("%s, at = sub(s, at + 1, zero - 1), zero", v)
   else
      read_number(add, item)
   end
   if kind == "counted" then
      add("local size = %s > #s and #s or %s", v, v) -- a length of 64 bits could overflow
      add(TOO_SHORT, "size")
      add("%s, at = sub(s, at + 1, at + size), at + size", v)
   end
end

---@param items tidemill.PackItem[]
---@param conversions table
---@return fun(s: string, position: integer?): ...
function M.unpack(items, conversions)
   local add, finish = begin()
   local names, is_long = name_values(items), #items > LOCALS_MAX
   names[#names + 1] = "after"
   add("return function(s, position) s = convert.text(s, 2, 'unpack')")
   add("local at = convert.offset(position, #s)")
   add("local %s", is_long and "v = {}" or table.concat(names, ", "))
   for _, item in ipairs(items) do
      add("do")
      read_item(add, item)
      add("end")
   end
   if is_long then
      add("v[%d] = at + 1 return unpack(v) end", #names)
   else
      add("after = at + 1 return %s end", table.concat(names, ", "))
   end
   return finish(conversions)
end

---@param add tidemill.AddCode
---@param item table
---@param v string
---@return string bytes as arguments of char
local function split_number(add, item, v)
   local bits, is_signed, n = 8 * item.size, item.kind == "signed", item.argument
   if item.kind == "float" then
      add("local high%d, low%d = convert.split_float(%s, %d, %d)", n, n, v, n, item.size)
   else
      local range = bits >= 64 and (is_signed and "-2^63, 2^63" or "-2^63, 2^64")
         or is_signed and ("-2^%d, 2^%d"):format(bits - 1, bits - 1) or "0, 2^" .. bits
      add("local high%d, low%d = convert.split_integer(%s, %d, %s)", n, n, v, n, range)
   end
   return list_bytes(item, function(place)
      if place >= 8 then return is_signed and ("rshift(high%d, 31) * 255"):format(n) or "0" end
      return ("band(rshift(%s%d, %d), 255)"):format(place < 4 and "low" or "high", n, place % 4 * 8)
   end)
end

--- Write the checks of an item's value.
---@param add tidemill.AddCode
---@param item table
---@return string? bytes as arguments of char, string? text that follows them
local function prepare_item(add, item)
   local kind = item.kind
   local function refuse(condition, why)
      add("local text = convert.text(%s, %d, 'pack')", item.variable, item.argument)
      add("if %s then convert.fail(%d, 'pack', %q) end", condition, item.argument, why)
   end
   if kind == "padding" then
      return item.size > 0 and "0" or nil
   elseif kind == "fixed" then
      refuse("#text > " .. item.size, "string longer than given size")
      return nil, ([[text .. rep("\0", %d - #text)]]):format(item.size)
   elseif kind == "zero_ended" then
      refuse([[find(text, "\0", 1, true)]], "string contains zeros")
      return nil, [[text .. "\0"]]
   elseif kind == "counted" then
      refuse("#text >= 256^" .. item.size, "string length does not fit in given size")
      return split_number(add, item, "#text"), "text"
   end
   return split_number(add, item, item.variable)
end

--- Making a string is the slow part, so the bytes of several numbers are appended at once.
---@param items table[]
---@param conversions table
---@return fun(...): string
function M.pack(items, conversions)
   local add, finish = begin()
   local names, waiting, size = table.concat(name_values(items), ", "), {}, 0
   local function flush(text)
      local parts = { "s", waiting[1] and ("char(%s)"):format(table.concat(waiting, ", ")) }
      parts[#parts + 1] = text
      add("s = %s end do", table.concat(parts, " .. "))
      waiting, size = {}, 0
   end
   add(#items > LOCALS_MAX and "return function(...) local v = { ... }" or "return function(%s)",
      names)
   add("local s = '' do")
   for _, item in ipairs(items) do
      if item.alignment > 1 then
         flush(([[rep("\0", band(%d - #s, %d))]]):format(-size, item.alignment - 1))
      end
      local bytes, text = prepare_item(add, item)
      waiting[#waiting + 1], size = bytes, size + item.size
      if text or size >= WAITING_BYTES_MAX then flush(text) end
   end
   flush()
   add("return s end end")
   return finish(conversions)
end

---@param items tidemill.PackItem[]
---@param conversions table
---@return fun(): integer
function M.packsize(items, conversions)
   local size = 0
   for _, item in ipairs(items) do
      if item.kind == "counted" or item.kind == "zero_ended" then
         return function() conversions.fail(1, "packsize", "variable-length format") end
      end
      size = size + -size % item.alignment + item.size
   end
   return function() return size end
end

return M
