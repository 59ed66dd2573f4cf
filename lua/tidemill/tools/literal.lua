--- Writes plain values as Lua text, as a person would.
local collections = require "tidemill.values.collections"
local decimals = require "tidemill.values.decimals"
local inspect = require "tidemill.tools.inspect"
local integers = require "tidemill.values.integers"
local json = require("tidemill.values.records").json
local longs = require "tidemill.values.longs"
local values = require "tidemill.values.values"

local M = {}

local KEYWORDS = collections.set_of "and break do else elseif end false for function goto if in \z
   local nil not or repeat return then true until while"

local function write_string(text)
   return (("%q"):format(text):gsub("\\\n", "\\n"))
end

local function write_number(n)
   if n ~= n then return "0 / 0" end
   if n == math.huge or n == -math.huge then return n > 0 and "math.huge" or "-math.huge" end
   return inspect.number(n)
end

local function write_key(key)
   local is_name = type(key) == "string" and key:find("^[%a_][%w_]*$") and not KEYWORDS[key]
   return is_name and key or "[" .. M.write(key) .. "]"
end

local function is_empty_object(value)
   return type(value) == "table" and next(value) == nil and json.encode(value) == "{}"
end

local function write_table(t, is_exact)
   if t == values.null then return "mill.null" end
   local texts, names = {}, {}
   for i, value in ipairs(t) do texts[i] = M.write(value, is_exact) end
   for name in pairs(t) do
      local is_element = type(name) == "number" and name % 1 == 0 and name >= 1 and name <= #texts
      if not is_element then names[#names + 1] = name end
   end
   table.sort(names, function(a, b) return tostring(a) < tostring(b) end)
   for _, name in ipairs(names) do
      texts[#texts + 1] = write_key(name) .. " = " .. M.write(t[name], is_exact)
   end
   return #texts == 0 and "{}" or "{ " .. table.concat(texts, ", ") .. " }"
end

--- @param value any text, number, boolean, int64, mill.null or a table of these
--- @param is_exact boolean? an empty object stays different from an empty list
function M.write(value, is_exact)
   if type(value) == "string" then return write_string(value) end
   if type(value) == "number" then return write_number(value) end
   if integers.is_one(value) then return integers.literal(value) end
   if decimals.is_one(value) then return ('mill.decimal("%s")'):format(tostring(value)) end
   if longs.is_one(value) then return ('mill.number("%s")'):format(tostring(value)) end
   if is_exact and is_empty_object(value) then return "mill.object()" end
   return type(value) == "table" and write_table(value, is_exact) or tostring(value)
end

return M
