--- Finds whole numbers in a script's text that Lua cannot hold: 738529527931260001 is a double, and
--- equals no id of a record.
local attachments = require "tidemill.api.attachments"
local script_text = require "tidemill.api.script_text"

local M = {}

-- A longer run of digits is an id rather than an amount.
local ROUND_DIGITS_MAX = 15

local function is_at_most(digits, limit)
   return #digits < #limit or #digits == #limit and digits <= limit
end

--- The decimal digits of a whole number as it is written; nil for other numerals.
local function digits_of(text)
   local hex = text:match("^0[xX]0*(%x+)$")
   if hex and #hex <= 16 then return tostring(loadstring("return " .. text .. "ULL")()) end
   return text:match("^0*(%d+)$")
end

--- What is wrong with a numeral; nil if nothing is.
local function judge(text)
   local digits = digits_of(text)
   if not digits or is_at_most(digits, "9007199254740992") then return nil end
   local number = tonumber(digits)
   local held = ("%.0f"):format(number)
   if not is_at_most(digits, "18446744073709551615") then
      return held ~= digits and ('%s loses digits, and does not fit into 64 bits; write '
         .. 'mill.number("%s"), or %s.0 if it may be rounded'):format(text, text, text) or nil
   end
   local better = text .. (is_at_most(digits, "9223372036854775807") and "LL" or "ULL")
   if held ~= digits then
      return ("%s loses digits: as a Lua number it is %s; write %s"):format(text, held, better)
   elseif #digits:gsub("0+$", "") > ROUND_DIGITS_MAX and math.frexp(number) ~= 0.5
      and digits == text then
      return ("%s loses digits in texts, and is another key than the id of a record; write %s")
         :format(text, better)
   end
end

--- @return table list of {line=, text = what is wrong, and what to write}
function M.find(text)
   local found, at, line, counted = {}, 1, 1, 1
   if not text:find(("%x"):rep(14)) then return found end
   while true do
      at = text:find("[\"'%-%[%w_.\128-\255]", at)
      if not at then return found end
      local word = text:match("^%.%.+", at) or text:match("^%.?%d[%w_.]*", at)
         or text:match("^[%w_\128-\255]+", at)
      local wrong = word and judge(word)
      if wrong then
         line, counted = line + select(2, text:sub(counted, at):gsub("\n", "")), at
         found[#found + 1] = { line = line, text = wrong }
      end
      at = word and at + #word or (script_text.skip(text, at) or at) + 1
   end
end

--- Apply M.find to a script and its modules, for warnings. @return table list of texts
function M.warnings(spec)
   local list = {}
   for _, file in ipairs(attachments.lua_files(spec)) do
      for _, one in ipairs(M.find(file.text)) do
         list[#list + 1] = ("%s:%d: %s"):format(file.path, one.line, one.text)
      end
   end
   return list
end

return M
