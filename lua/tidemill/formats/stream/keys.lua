--- Warns of a key that a database may hold equal to one that is spelt otherwise. A stream has no
--- types of columns, so its reader compares bytes.
---
--- Of two such keys, at most one is *plain*: a UUID in lower case with dashes, a date, an address
--- without a mask. So each key is judged alone, and neither a restart nor a cluster hides a pair.
local doubts = require "tidemill.api.doubts"
local records = require "tidemill.values.records"
local step_names = require "tidemill.api.step_names"

local M = {}

local type = type
local BLANK, DASH, COLON, SLASH, T = (" -:/T"):byte(1, 5)

--- By byte: 1 for a digit of a UUID, 0 for what may stand beside its digits.
local UUID_DIGITS = {}
for b = 0, 255 do
   UUID_DIGITS[b] = string.char(b):find("%x") and 1 or string.char(b):find("[-{}]") and 0 or false
end

local TEXT_DOUBT = "a database may hold it equal to %s. If such keys can meet, %s; if not, put "
   .. "tostring around the keys, on both sides of a join"
local UUID = TEXT_DOUBT:format("the UUID in lower case with dashes", "write them all so")
local TIME = TEXT_DOUBT:format("a date, or a time in another zone",
   "convert them with mill.time, and give it the server's zone")
local ADDRESS = TEXT_DOUBT:format("the address without its mask", 'cut off "/32" and "/128"')
local PADDED = TEXT_DOUBT:format("the text without its last blanks", "cut those off")
local FLOAT = "a database compares such numbers by the precision of their types. Round the keys"

-- These run for each record, so they test single bytes before any pattern.

---@param text string
---@return boolean
local function is_odd_uuid(text)
   if #text < 32 or #text > 41 then return false end
   local is_grouped = #text == 36 and text:byte(9) == DASH and text:byte(24) == DASH
   if is_grouped and text:lower() == text then return false end
   local count = 0
   for i = 1, #text do
      local digits = UUID_DIGITS[text:byte(i)]
      if not digits then return false end
      count = count + digits
   end
   return count == 32
end

---@param text string
---@return boolean
local function is_time(text)
   return text:byte(14) == COLON and text:byte(11) == T and text:byte(8) == DASH
      and text:byte(5) == DASH
end

---@param text string
---@return boolean
local function has_full_mask(text)
   return text:byte(-3) == SLASH and text:find("^%d+%.%d+%.%d+%.%d+/32$") ~= nil
      or text:byte(-4) == SLASH and text:find("^%x*:[%x:.]+/128$") ~= nil
end

--- A whole number beyond 2^53 that is exact is no Lua number.
---@param number number
---@return boolean
local function is_float(number) return number % 1 > 0 or math.abs(number) >= 2 ^ 53 end

---@param key any
---@param said table<string, true> the doubts that need no test any more
---@return string|false one of the doubts above; false if the key is plain
local function doubt_of(key, said)
   if type(key) ~= "string" then return type(key) == "number" and is_float(key) and FLOAT end
   return key:byte(-1) == BLANK and PADDED or is_time(key) and TIME
      or has_full_mask(key) and ADDRESS
      or not said[UUID] and is_odd_uuid(key) and UUID
end

--- Makes the function that sees a key of a stage, or a part of it.
---@param node table
---@return { watch: fun(key: any) }
function M.make(_, node)
   local label, said = ("%s: %s"):format(node.line, step_names.of(node)), {}
   local function watch_one(key)
      local doubt = doubt_of(key, said)
      if not doubt or said[doubt] then return end
      said[doubt] = true
      doubts.say(label .. doubt, ("%s: it compares a column from another job, whose type does not "
         .. "cross, byte for byte. One key is %s: %s")
         :format(label, records.json.encode(key), doubt))
   end
   local function watch(key)
      if type(key) ~= "table" then return watch_one(key) end
      for i = 1, #key do watch(key[i]) end
   end
   return { watch = watch }
end

return M
