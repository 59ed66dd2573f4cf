--- Shows any Lua value in a bounded space: in depth, in the number of elements, and in bytes.
--- Tables that contain themselves, texts that are not UTF-8, nulls and 64-bit integers are shown
--- for what they are. Nothing of the value is called, so no value can do harm by being shown.
local ffi = require "ffi"
local characters = require "tidemill.values.characters"
local field_order = require "tidemill.values.field_order"
local numbers = require "tidemill.values.numbers"
local text_tools = require "tidemill.api.text"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local M = {}

local DEPTH_MAX, ELEMENTS_MAX, STRING_MAX, TEXT_MAX = 4, 20, 200, 4000

local ESCAPES = { ["\n"] = "\\n", ["\t"] = "\\t", ["\r"] = "\\r", ["\\"] = "\\\\", ['"'] = '\\"' }

local function escape(c) return ESCAPES[c] or ("\\x%02X"):format(c:byte()) end

--- Make a text safe for the terminal: write control characters and invalid UTF-8 as \x1B.
function M.clean(text)
   if not text:find("[%z\1-\31\127-\255]") then return text end
   local texts, at = {}, 1
   while at <= #text do
      local plain = text:match("^[\32-\126]+", at)
      local bytes = plain or characters.at(text, at) or text:sub(at, at)
      local is_control = not plain and (#bytes == 1 or bytes:find("^\194[\128-\159]"))
      texts[#texts + 1] = is_control and bytes:gsub(".", escape) or bytes
      at = at + #bytes
   end
   return table.concat(texts)
end

local function show_string(text)
   local shown = M.clean((text:sub(1, STRING_MAX):gsub('["\\]', escape)))
   if #text <= STRING_MAX then return '"' .. shown .. '"' end
   return ('"%s"... (%d bytes)'):format(shown, #text)
end

--- A number in as few digits as read back as the same number.
function M.number(n)
   if n ~= n then return "nan" end
   if n == math.huge or n == -math.huge then return n > 0 and "inf" or "-inf" end
   if n % 1 == 0 and math.abs(n) < 2 ^ 53 then return ("%d"):format(n) end
   for digits = 14, 17 do
      local text = ("%." .. digits .. "g"):format(n)
      if tonumber(text) == n then return text end
   end
end

local function show_cdata(v)
   if views.is_view(v) then return "a view, which ended with its call" end
   return numbers.is_exact(v) and tostring(v) or tostring(ffi.typeof(v))
end

local function show_function(f)
   local info = debug.getinfo(f, "S")
   if info.what == "C" or info.source:sub(1, 1) ~= "@" then return "function" end
   return ("function at line %d"):format(info.linedefined)
end

local SIMPLE = {
   string = show_string, number = M.number, cdata = show_cdata, ["function"] = show_function,
   boolean = tostring, ["nil"] = tostring,
}

local show

local function show_key(key)
   if type(key) == "string" and key:find("^[%a_][%w_]*$") and #key <= STRING_MAX then return key end
   return "[" .. show(key, DEPTH_MAX, {}) .. "]"
end

--- Return at most 1000 keys that are not list indexes, sorted by type and value, and the number of
--- all such keys. The fields of a collected row keep their order.
local function some_keys(t, length)
   local names = field_order.names(t)
   if names then return names, #names end
   local keys, count = {}, 0
   for key in next, t do
      local is_element = type(key) == "number" and key % 1 == 0 and key >= 1 and key <= length
      if not is_element then
         count = count + 1
         if count <= 1000 then keys[count] = key end
      end
   end
   table.sort(keys, function(a, b)
      if type(a) ~= type(b) or type(a) ~= "string" and type(a) ~= "number" then
         return type(a) < type(b)
      end
      return a < b
   end)
   return keys, count
end

local function show_table(t, depth, above)
   if t == values.null then return "null" end
   local tool = text_tools.describe(t)
   if tool then return M.clean(tool) end
   if above[t] then return "<the table itself>" end
   if next(t) == nil then return "{}" end
   if depth > DEPTH_MAX then return "{...}" end
   above[t] = true
   local length, texts = #t, {}
   local keys, count = some_keys(t, length)
   for i = 1, math.min(length, ELEMENTS_MAX) do
      texts[i] = show(rawget(t, i), depth + 1, above)
   end
   for i = 1, math.min(#keys, ELEMENTS_MAX - #texts) do
      texts[#texts + 1] = show_key(keys[i]) .. " = " .. show(rawget(t, keys[i]), depth + 1, above)
   end
   above[t] = nil
   local rest = length + count - #texts
   if rest > 0 then texts[#texts + 1] = ("... %d more"):format(rest) end
   return "{" .. table.concat(texts, ", ") .. "}"
end

function show(value, depth, above)
   if type(value) == "table" then return show_table(value, depth, above) end
   local simple = SIMPLE[type(value)]
   return simple and simple(value) or type(value)
end

--- @return string one line
function M.show(value) return characters.shorten(show(value, 1, {}), TEXT_MAX) end

return M
