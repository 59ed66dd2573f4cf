--- Turns what a source gives into the lines or the frames of its log, and reads records.
local decimals = require "tidemill.values.decimals"
local json = require("tidemill.values.records").json
local null = require("tidemill.values.marks").null
local options = require "tidemill.api.options"
local spelling = require "tidemill.values.spelling"

local M = {}

local find, type = string.find, type

local LONG_NUMBER = ("[%d.]"):rep(16)

---@param given any
local function check_list(given)
   if type(given) ~= "table" or rawequal(given, null) or given[1] == nil and next(given) ~= nil then
      options.fail("give: needs a string or a list of records, not %s", rawequal(given, null)
         and "null" or type(given) == "table" and "one record; write { record }" or type(given))
   elseif table.maxn(given) ~= #given then
      options.fail("give: the list of records has a nil in it")
   end
end

---@param given string|any[]
---@param is_json boolean
---@return string lines each with its end
function M.lines(given, is_json)
   if type(given) == "string" then
      return (given == "" or given:byte(-1) == 10) and given or given .. "\n"
   end
   check_list(given)
   local lines = {}
   for i = 1, #given do
      local line = given[i]
      if type(line) ~= "string" then
         line = json.encode(line)
      elseif find(line, "\n", 1, true) then
         line = line:gsub("\r?\n$", ""):gsub("\r?\n", is_json and " " or "\\n")
      end
      lines[i] = line
   end
   lines[#lines + 1] = ""
   return (table.concat(lines, "\n"))
end

---@param given string|string[]
---@return string[]
function M.frames(given)
   if type(given) == "string" then return { given ~= "" and given or nil } end
   check_list(given)
   for i = 1, #given do
      if type(given[i]) ~= "string" then
         options.fail("give: a binary format needs strings, not %s", type(given[i]))
      end
   end
   return given
end

---@param value table
local function restore_digits(value)
   local texts = spelling.texts_of(value) or {}
   for name, inner in pairs(value) do
      local text = type(inner) == "number" and texts[name]
      if text and find(text, LONG_NUMBER) and not find(text, "[eE]") then
         local fits, exact = pcall(decimals.make, text)
         if fits and text:gsub("%.?0*$", "") ~= json.encode(inner) then value[name] = exact end
      elseif type(inner) == "table" and not rawequal(inner, null) then
         restore_digits(inner)
      end
   end
end

--- Like json.decode, but a number whose digits a double would change becomes a decimal.
---@param text string an object or a list
---@return table
function M.decode(text)
   local value = json.decode(text)
   if find(text, LONG_NUMBER) then restore_digits(value) end
   return value
end

return M
