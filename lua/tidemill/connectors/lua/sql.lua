--- Prepares a statement of net.query, and its parameters, for engine/connectors/lua/net_query.c.
local json = require("tidemill.values.records").json
local null = require("tidemill.values.marks").null
local records = require "tidemill.connectors.lua.records"

local M = {}

local CLOSERS = { ["--"] = "\n", ["/*"] = "*/", ["'"] = "'", ['"'] = '"' }
local NESTING = { ["("] = 1, [")"] = -1 }
local HAS_ROWS = { select = true, values = true, table = true, insert = false, update = false,
   delete = false, merge = false, ["("] = true }

--- The end of a string of PostgreSQL that has backslashes.
---@param text string
---@param at integer
---@return integer
local function escaped_end(text, at)
   while at < #text and not text:find("^'", at) do at = at + (text:find("^\\", at) and 2 or 1) end
   return at
end

--- The end of the word, quotation, comment or single character at a place.
---@param text string
---@param at integer
---@return integer
local function token_end(text, at)
   if text:find("^[Ee]'", at) then return escaped_end(text, at + 2) end
   local opener = text:match("^%-%-", at) or text:match("^/%*", at) or text:match("^['\"]", at)
      or text:match("^%$[%a_]*%$", at)
   if not opener then return select(2, text:find("^[%w_]+", at)) or at end
   return select(2, text:find(CLOSERS[opener] or opener, at + #opener, true)) or #text
end

--- The words and signs outside of parentheses, and where the last ends that is no semicolon.
---@param text string
---@return string[] words, integer last
local function outer_words(text)
   local words, depth, at, last = {}, 0, 1, 0
   while at <= #text do
      local stop = token_end(text, at)
      local token = text:sub(at, stop)
      if not (token:find("^%s") or token:find("^%-%-") or token:find("^/%*")) then
         if depth == 0 then words[#words + 1] = token:lower() end
         depth = depth + (NESTING[token] or 0)
         last = token == ";" and last or stop
      end
      at = stop + 1
   end
   while words[#words] == ";" do words[#words] = nil end
   if last == 0 then error("net.query: needs a statement in sql", 0) end
   return words, last
end

---@param text string
---@return string statement without a semicolon at its end, boolean has_rows
function M.statement(text)
   local words, last = outer_words(text)
   local has_rows, is_trigger = HAS_ROWS[words[1]], false
   for _, word in ipairs(words) do
      if has_rows == nil and words[1] == "with" and word ~= "(" then has_rows = HAS_ROWS[word] end
      if has_rows == false and word == "returning" then has_rows = true end
      is_trigger = is_trigger or word == "trigger" and words[#words] == "end"
      if word == ";" and not is_trigger then error("net.query: takes one statement a call", 0) end
   end
   return text:sub(1, last), has_rows or false
end

---@param value any
---@return string tagged a letter for the type, and the value
local function tag(value)
   if rawequal(value, null) then return "-" end
   if type(value) == "string" then
      if value:find("%z") then error("net.query: a parameter cannot have a zero byte", 0) end
      return "s" .. value
   end
   local text = json.encode(value)
   local digits = text:match("^%-?(%d+)$")
   if digits and (#digits < 19 or #digits == 19 and digits <= "9223372036854775807") then
      return "i" .. text
   end
   return (type(value) == "number" and "n" or type(value) == "boolean" and "b" or "s") .. text
end

---@param text string a list in JSON
---@return string[]
function M.parameters(text)
   local list = {}
   for i, value in ipairs(records.decode(text)) do list[i] = tag(value) end
   return list
end

return M
