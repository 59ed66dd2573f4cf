--- Parses a format of string.pack. Native sizes and order are those of amd64 and arm64.
local M = {}

local ITEMS_MAX = 2000
local BYTES_MAX = 16 * 2 ^ 20 -- LIMIT_RECORD_BYTES_MAX

---@class tidemill.PackItem
---@field kind "signed"|"unsigned"|"float"|"fixed"|"counted"|"zero_ended"|"padding"
---@field size integer bytes; for a counted string, those of its length
---@field alignment integer
---@field is_big boolean

local OPTIONS = {
   b = { "signed", 1 }, h = { "signed", 2 }, l = { "signed", 8 }, j = { "signed", 8 },
   B = { "unsigned", 1 }, H = { "unsigned", 2 }, L = { "unsigned", 8 }, J = { "unsigned", 8 },
   T = { "unsigned", 8 }, f = { "float", 4 }, d = { "float", 8 }, n = { "float", 8 },
   i = { "signed", 4, takes_size = true }, I = { "unsigned", 4, takes_size = true },
   s = { "counted", 8, takes_size = true }, ["!"] = { "alignment", 8, takes_size = true },
   c = { "fixed", takes_size = true }, z = { "zero_ended", 0 }, x = { "padding", 1 },
   X = { "padding", 0 }, [" "] = { "blank", 0 },
   ["<"] = { "little", 0 }, ["="] = { "little", 0 }, [">"] = { "big", 0 },
}

---@param message string
local function fail(message, ...) error(message:format(...), 0) end

---@param letter string
---@param digits string
---@return string kind, integer size
local function read_option(letter, digits)
   local option = OPTIONS[letter]
   if not option or digits ~= "" and not option.takes_size then
      fail("invalid format option '%s'", option and digits:sub(1, 1) or letter)
   end
   local size = tonumber(digits) or option[2] or fail("missing size for format option 'c'")
   if option.takes_size and letter ~= "c" and (size < 1 or size > 16) then
      fail("integral size (%s) out of limits [1,16]", digits)
   end
   return option[1], size
end

--- The size of the option after an X.
---@param letter string?
---@param digits string
---@return integer
local function size_to_align(letter, digits)
   local kind, size = read_option(letter or " ", digits or "")
   if size == 0 or kind == "fixed" or kind == "alignment" then
      fail("invalid next option for option 'X'")
   end
   return size
end

---@param kind string
---@param bytes integer
---@return integer
local function alignment_of(kind, bytes)
   if kind == "fixed" or bytes == 0 then return 1 end
   if 16 % bytes ~= 0 then fail("format asks for alignment not power of 2") end
   return bytes
end

---@param format any
---@return tidemill.PackItem[]
function M.parse(format)
   if type(format) ~= "string" then fail("string expected, got %s", type(format)) end
   local items, is_big, alignment_max, bytes = {}, false, 1, 0
   local next_option = format:gmatch("(.)(%d*)")
   for letter, digits in next_option do
      local kind, size = read_option(letter, digits)
      if kind == "big" or kind == "little" then
         is_big = kind == "big"
      elseif kind == "alignment" then
         alignment_max = size
      elseif kind ~= "blank" then
         local wanted = letter == "X" and size_to_align(next_option()) or size
         local alignment = alignment_of(kind, math.min(wanted, alignment_max))
         items[#items + 1] = { kind = kind, size = size, alignment = alignment, is_big = is_big }
         bytes = bytes + size
         if #items > ITEMS_MAX or bytes > BYTES_MAX then
            fail("a format has at most %d options and 16 MiB", ITEMS_MAX)
         end
      end
   end
   return items
end

return M
