--- The tokens of a Lua text, which may be unfinished or invalid.
local collections = require "tidemill.values.collections"
local script_text = require "tidemill.api.script_text"

local M = {}

local OPENS = collections.set_of "function do if repeat ( { ["
local CLOSES = collections.set_of "end until ) } ]"

local PAIRS = {} -- operators of two characters
for word in ("== ~= <= >= ->"):gmatch("%S+") do PAIRS[word] = word end

--- @return string kind, integer to: the last byte of the token that begins at a place
local function read_token(text, at)
   local two, c = text:sub(at, at + 1), text:sub(at, at)
   if two == "--" then
      return "comment", script_text.skip(text, at)
   elseif c:find("[%a_\128-\255]") then
      return "name", select(2, text:find("^[%w_\128-\255]+", at))
   elseif c:find("%d") or two:find("^%.%d") then
      return "number", select(2, text:find("^[%w.]+", at))
   end
   local to = script_text.skip(text, at)
   if to then return "string", to end
   local operator = text:match("^%.%.%.?", at) or PAIRS[two] or c
   return "operator", at + #operator - 1
end

-- An entry is looked at several times, and a pasted megabyte has a million tokens.
local known = setmetatable({}, { __mode = "v" })

--- The tokens without comments.
---@return table list of {kind = name|number|string|operator, text=, from=, to=, depth=, after=}:
--- how many blocks and brackets are around the token, and are open after it. Not to be changed
function M.of(text)
   if known[text] then return known[text] end
   local list, depth = {}, 0
   local at = text:find("%S")
   while at do
      local kind, to = read_token(text, at)
      if kind ~= "comment" then
         local word = text:sub(at, to)
         if CLOSES[word] then depth = depth - 1 end
         local after = OPENS[word] and depth + 1 or depth
         list[#list + 1] = {
            kind = kind, text = word, from = at, to = to, depth = depth, after = after,
         }
         depth = after
      end
      at = text:find("%S", to + 1)
   end
   known[text] = list
   return list
end

--- Write a text again, with its blanks and comments, and with what f returns for each token.
---@param text string
---@param f fun(token: table, i: integer): string
---@return string
function M.replace(text, f)
   local parts, at = {}, 1
   for i, t in ipairs(M.of(text)) do
      parts[i], at = text:sub(at, t.from - 1) .. f(t, i), t.to + 1
   end
   return table.concat(parts) .. text:sub(at)
end

--- The last token of a call's arguments: a string, or what closes the bracket.
---@param list table[]
---@param i integer their first token
---@return integer? nil if no arguments begin there
function M.end_of_arguments(list, i)
   local first = list[i] or {}
   if first.kind == "string" then return i end
   if first.text ~= "(" and first.text ~= "{" then return nil end
   for j = i + 1, #list do
      if list[j].after == first.depth then return j end
   end
end

--- The call of a method whose colon is a certain token.
---@param list table[]
---@param i integer
---@return string? name nil if there is no such call
---@return integer? last its last token
function M.method_at(list, i)
   local is_method = list[i].text == ":" and (list[i + 1] or {}).kind == "name"
   local last = is_method and M.end_of_arguments(list, i + 2)
   if last then return list[i + 1].text, last end
end

--- Cut off the `return` that ends a script.
---@return string head, string? returned: the expressions after `return`; nil if there is none
function M.split_return(text)
   if not text:find("%f[%w_]return%f[^%w_]") then return text, nil end
   local tokens = M.of(text)
   for i = #tokens, 1, -1 do
      local t = tokens[i]
      if t.text == "return" and t.kind == "name" and t.depth == 0 then
         return text:sub(1, t.from - 1), (text:sub(t.to + 1):gsub(";%s*$", ""))
      end
   end
   return text, nil
end

local NAMES_MAX = 100 -- of a chain of methods

--- Cut a text of several statements before the last one, if that is also an expression.
---@return string? head; nil if there is nothing to cut
---@return string? tail
function M.split_last(text)
   local list, count = M.of(text), 0
   for i = #list, 2, -1 do
      local t = list[i]
      count = count + (t.kind == "name" and t.depth == 0 and 1 or 0)
      if count > NAMES_MAX then return nil end
      -- Two names beside each other are two statements; a bracket could continue the first.
      if t.kind == "name" and t.depth == 0 and loadstring("return " .. text:sub(t.from)) then
         local head = text:sub(1, t.from - 1)
         if loadstring(head) then return head, text:sub(t.from) end
      end
   end
end

--- The variable to which the last assignment of a text is, outside of blocks.
function M.assigned(text)
   local list = M.of(text)
   for i = #list - 1, 1, -1 do
      local t, before = list[i], (list[i - 1] or {}).text
      if t.kind == "name" and t.depth == 0 and list[i + 1].text == "=" and before ~= "." then
         return t.text
      end
   end
end

return M
