--- Finds the calls whose results a typed text discards. `stats()` and `state()` return values, but
--- as statements they must print, and a Lua function cannot see how it was called.
local tokens = require "tidemill.tools.tokens"

local M = {}

--- The last token of a call's arguments.
---@param list table[] tokens
---@param first integer the token after the function's name
---@return integer?
local function end_of_call(list, first)
   return (list[first] or {}).text ~= "{" and tokens.end_of_arguments(list, first) or nil
end

--- Whether a text is one call of a function, and nothing else.
---@param text string
---@param name string
---@return boolean
function M.is_only_call(text, name)
   local list = tokens.of((text:gsub("[;%s]+$", "")))
   for i = 2, #list do
      if list[i].text == name then return false end
   end
   return list[1] ~= nil and list[1].text == name and end_of_call(list, 2) == #list
end

--- Turn each statement `name(...)` into `wrapper(name)(...)`. A call is a statement if a block may
--- take its place. An expression, or a text that is not Lua, stays as it is.
---@param text string
---@param names table<string, boolean>
---@param wrapper string
---@return string
function M.wrap(text, names, wrapper)
   if loadstring("return " .. text) or not loadstring(text) then return text end
   local list, result = tokens.of(text), text
   for i = #list, 1, -1 do
      local name = list[i]
      local last = names[name.text] and end_of_call(list, i + 1)
      local before = last and text:sub(1, name.from - 1)
      if last and loadstring(before .. " do end " .. text:sub(list[last].to + 1)) then
         result = ("%s%s(%s)%s"):format(before, wrapper, name.text, result:sub(name.to + 1))
      end
   end
   return result
end

return M
