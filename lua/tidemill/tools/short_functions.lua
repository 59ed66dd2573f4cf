--- Writes short functions, such as `e -> e.ms > 5`, in the long form, for tools that read text.
local tokens = require "tidemill.tools.tokens"

local M = {}

local OPERATORS = { ["and"] = true, ["or"] = true, ["not"] = true }

--- Whether an expression has ended before a token: a separator or another statement follows.
---@param before table the token before
---@param token table?
---@param depth integer of the expression
---@return boolean
local function has_ended(before, token, depth)
   if not token or token.depth ~= depth then return not token or token.depth < depth end
   if before.after > depth then return false end -- the token closes a bracket or a block
   local is_operand = before.kind ~= "operator" and not OPERATORS[before.text]
      or before.text:find("^[])}]") or before.text == "..."
   return token.text:find("^[,;]") ~= nil
      or is_operand and token.kind == "name" and not OPERATORS[token.text]
end

---@param list table[] tokens
---@param arrow integer
---@return integer first the token with which the parameters begin
local function begin_of(list, arrow)
   local first = arrow - 1
   if list[first].text ~= "|" then return first end
   repeat first = first - 1 until list[first].text == "|"
   return first
end

--- Each token stays on its line.
---@param text string valid Lua
---@return string
function M.expand(text)
   if not text:find("->", 1, true) then return text end
   local list, before, instead, after = tokens.of(text), {}, {}, {}
   for i, t in ipairs(list) do
      if t.text == "->" then
         local first, last = begin_of(list, i), i + 1
         before[first] = " function("
         if first < i - 1 then instead[first], instead[i - 1] = "", "" end
         if list[last].text == "do" then
            instead[i], instead[last] = ")", ""
         else
            while not has_ended(list[last], list[last + 1], t.depth) do last = last + 1 end
            instead[i], after[last] = ") return ", (after[last] or "") .. " end "
         end
      end
   end
   return tokens.replace(text, function(t, i)
      return (before[i] or "") .. (instead[i] or t.text) .. (after[i] or "")
   end)
end

return M
