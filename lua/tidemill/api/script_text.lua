--- The text of a script, as editors and word processors save it: in UTF-16, with the line ends of
--- old Macs, and with quotes and blanks that look like those of Lua.
local M = {}

local char = string.char

local function utf8_of(code)
   if code < 0x80 then return char(code) end
   if code < 0x800 then return char(0xc0 + math.floor(code / 64), 0x80 + code % 64) end
   local last = char(0x80 + math.floor(code / 64) % 64, 0x80 + code % 64)
   if code < 0x10000 then return char(0xe0 + math.floor(code / 4096)) .. last end
   return char(0xf0 + math.floor(code / 2 ^ 18), 0x80 + math.floor(code / 4096) % 64) .. last
end

--- @param high integer which byte of a unit is the high one: 1 or 2
local function decode_utf16(bytes, high)
   local texts, pending = {}, nil
   for i = 1, #bytes - 1, 2 do
      local a, b = bytes:byte(i, i + 1)
      local unit = high == 1 and a * 256 + b or b * 256 + a
      if unit >= 0xdc00 and unit < 0xe000 and pending then
         texts[#texts + 1] = utf8_of(0x10000 + (pending - 0xd800) * 1024 + unit - 0xdc00)
         pending = nil
      elseif unit >= 0xd800 and unit < 0xdc00 then
         pending = unit
      else
         texts[#texts + 1] = utf8_of(unit)
      end
   end
   return table.concat(texts)
end

--- The text of a script's file in UTF-8. Without a byte order mark, its first character is ASCII.
function M.decode(bytes)
   local first, second = bytes:byte(1, 2)
   if first == 0xff and second == 0xfe then
      bytes = decode_utf16(bytes:sub(3), 2)
   elseif first == 0xfe and second == 0xff then
      bytes = decode_utf16(bytes:sub(3), 1)
   elseif second == 0 and first ~= 0 then
      bytes = decode_utf16(bytes, 2)
   elseif first == 0 and second ~= 0 then
      bytes = decode_utf16(bytes, 1)
   end
   if bytes:find("\r", 1, true) and not bytes:find("\n", 1, true) then
      bytes = bytes:gsub("\r", "\n")
   end
   return bytes
end

-- Characters that a word processor puts in the place of others. To Lua, all of them are letters.
local WRONG = {}
for _, list in ipairs {
   { 'is not a Lua quote; write "', "“", "”", "„", "‟", "«", "»" },
   { "is not a Lua quote; write '", "‘", "’", "‚", "‛" },
   { "is a long dash; write -", "–", "—", "−" },
   { "is one character; write ...", "…" },
   { "is not a plain space; write one", "\194\160", "\226\128\175", "\226\128\135",
      "\226\128\137", "\227\128\128" },
   { "is an invisible character; remove it", "\226\128\139", "\226\129\160", "\239\187\191" },
} do
   for i = 2, #list do WRONG[list[i]] = list[1] end
end

--- Where a string or comment ends that begins at a place.
local function skip(text, at)
   local from = text:match("^%-%-()", at) or at
   local level = text:match("^%[(=*)%[", from)
   if level then
      return select(2, text:find("]" .. level .. "]", from, true)) or #text
   elseif from > at then
      return (text:find("[\r\n]", at) or #text + 1) - 1
   end
   local quote = text:match("^[\"']", at)
   if not quote then return nil end
   local to = at + 1
   while to < #text and not text:find("^[" .. quote .. "\r\n]", to) do
      to = to + (text:sub(to, to) == "\\" and 2 or 1)
   end
   return math.min(to, #text)
end
M.skip = skip

local function place_of(text, at)
   local _, line = text:sub(1, at - 1):gsub("\n", "")
   local before = text:sub(1, at - 1):match("[^\n]*$")
   return line + 1, #before:gsub("[\128-\191]", "") + 1
end

-- What a Chinese or Japanese keyboard gives in the place of a character of Lua.
local FULL_WIDTH = {
   ["。"] = ".", ["、"] = ",", ["【"] = "[", ["】"] = "]", ["「"] = '"', ["」"] = '"', ["『"] = '"',
   ["』"] = '"', ["《"] = "<", ["》"] = ">", ["〈"] = "<", ["〉"] = ">",
}
for code = 0x21, 0x7e do FULL_WIDTH[utf8_of(0xfee0 + code)] = char(code) end

--- Whether a full-width character belongs to the name of a field, as in e.金额（元）.
local function is_of_field(text, at, plain)
   local before = text:sub(math.max(1, at - 200), at - 1):match("%.([%w_\128-\255]*)$")
   return before and before:find("[\228-\237]") and plain:find("[%w()%%/_]")
end

--- Find the first full-width character outside of strings and comments. Lua takes it for a letter,
--- so the text may still be right.
---@return string? what to say of it, integer? its line
function M.find_full_width(text)
   local at = text:find("[\227\239]") and 1
   while at do
      at = text:find("[\"'%-%[\227\239]", at)
      local to = at and skip(text, at)
      local found = at and not to and text:sub(at, at + 2)
      local plain = FULL_WIDTH[found or 1]
      if plain and not is_of_field(text, at, plain) then
         local line, column = place_of(text, at)
         return ('"%s" in column %d is a full-width character; write %s'):format(found, column,
            plain), line
      end
      at = at and (to or at) + 1
   end
end

--- The same as a message with its place, or nil.
function M.full_width_message(text, path)
   local hint, line = M.find_full_width(text)
   return hint and ("%s:%d: %s"):format(path, line, hint)
end

--- Find a short function in the form of another language: `(k, v) -> v` or `e => e`.
---@param text string
---@return string? hint
---@return integer? line
function M.find_other_arrow(text)
   local at = (text:find("=>", 1, true) or text:find("%)%s*%->")) and 1
   while at do
      local to = skip(text, at)
      local names = text:match("^%(([%w_, ]*)%)%s*[-=]>", at) or text:match("^%(([%w_]+)%s*=>", at)
      if names then
         return ("a short function is written |%s| -> ..."):format(names), (place_of(text, at))
      end
      at = text:find("[\"'%-%[(]", (to or at) + 1)
   end
end

local function check_arrows(text, path)
   local hint, line = M.find_other_arrow(text)
   if hint and not loadstring(text) then error(("%s:%d: %s"):format(path, line, hint), 0) end
end

local function check_full_width(text, path)
   local message = M.full_width_message(text, path)
   if message and not loadstring(text) then error(message, 0) end
end

--- Refuse characters outside of strings and comments that only look like those of Lua.
---@param path string for the message
function M.check(text, path)
   check_full_width(text, path)
   check_arrows(text, path)
   local at = text:find("^\239\187\191") and 4 or 1
   while at do
      at = text:find("[\"'%-%[\194\226\227\239]", at)
      local to = at and skip(text, at)
      local found = at and not to and text:match("^[\194-\239][\128-\191]+", at)
      if WRONG[found or 1] then
         local line, column = place_of(text, at)
         error(('%s:%d: "%s" in column %d %s'):format(path, line, found, column, WRONG[found]), 0)
      end
      at = at and (to or at) + 1
   end
end

return M
