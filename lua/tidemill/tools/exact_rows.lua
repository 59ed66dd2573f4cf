--- Reads the JSON of a row with all the digits of its numbers, for the tools that show or compare
--- rows. JSON does not say which numbers were decimals, so one becomes a decimal if a Lua number
--- would be written in another way.
local decimals = require "tidemill.values.decimals"
local json = require("tidemill.values.records").json
local marks = require "tidemill.values.marks"
local spelling = require "tidemill.values.spelling"

local M = {}

--- Replace the numbers in a table that have texts of their own.
---@param t table
---@param read fun(text: string, near: number): any
local function replace(t, read)
   local texts = spelling.texts_of(t) or {}
   for name, value in next, t do
      if type(value) == "table" and value ~= marks.null then
         replace(value, read)
      elseif type(value) == "number" and (texts[name] or "e"):find("^[-%d.]+$") then
         local fits, exact = pcall(read, texts[name], value)
         if fits then t[name] = exact end
      end
   end
end

---@param row string
---@param read fun(text: string, near: number): any
---@return any
local function decode(row, read)
   local list = json.decode("[" .. row .. "]") -- a number alone would not keep its text
   replace(list, read)
   return list[1]
end

--- The value of a row, in which 19.90 is a decimal.
---@param row string
---@return any
function M.as_written(row) return decode(row, decimals.make) end

---@param text string
---@param near number
---@return number|ffi.cdata*
local function shortest(text, near)
   local d = decimals.make(text:find(".", 1, true) and text:gsub("%.?0*$", "") or text)
   return d == near and near or d
end

--- The value of a row, in which equal numbers are alike: 19.90 is the Lua number 19.9.
---@param row string
---@return any
function M.reduced(row) return decode(row, shortest) end

--- Whether a value is a decimal, or has one at any depth.
---@param value any
---@param depth integer?
---@return boolean
function M.has_decimal(value, depth)
   if type(value) ~= "table" or (depth or 0) > 32 then return decimals.is_one(value) end
   for _, inner in next, value do
      if M.has_decimal(inner, (depth or 0) + 1) then return true end
   end
   return false
end

return M
