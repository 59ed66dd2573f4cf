--- Finds the variables that an entry of the prompt may change: in a loop, through a field, or by
--- calling a function. A script without such an entry would silently give other rows.
local short_functions = require "tidemill.tools.short_functions"
local tokens = require "tidemill.tools.tokens"

local M = {}

local CHANGES_ARGUMENT = { insert = true, remove = true, sort = true, rawset = true,
   setmetatable = true }

---@param list table[] tokens
---@param i integer
---@return string
local function text_at(list, i) return list[i] and list[i].text or "" end

--- Whether a name begins a target of an assignment, as `a` does in `a.b[c], d = ...` and `a += 1`.
---@param list table[]
---@param i integer
---@return boolean
local function is_target(list, i)
   for j = i + 1, #list do
      local t = list[j]
      if t.depth <= list[i].depth then
         local goes_on = t.text:find("^[][.,]$")
            or t.kind == "name" and list[j - 1].text:find("^[.,]$")
         if not goes_on then
            return t.text == "=" or text_at(list, j + 1) == "=" and t.text:find("^[^%w_!]") ~= nil
         end
      end
   end
   return false
end

---@param list table[]
---@return table<string, true> names of local variables and parameters
local function locals_of(list)
   local names = {}
   for i, t in ipairs(list) do
      local at = (t.text == "for" or t.text == "local" or t.text == "function") and i
      while t.text == "function" and list[at].text ~= "(" do at = at + 1 end
      while at do
         names[text_at(list, at + 1)] = true
         at = text_at(list, at + 2) == "," and at + 2
      end
   end
   return names
end

---@class tidemill.Effects
---@field reads table<string, true>
---@field changes table<string, true>
---@field changes_field boolean? of a table, which may have other names too

---@param text string
---@return tidemill.Effects
local function scan(text)
   local list, open = tokens.of(short_functions.expand(text)), {}
   local found, is_local = { reads = {}, changes = {} }, locals_of(list)
   for i, t in ipairs(list) do
      if t.after > t.depth then open[t.after] = t.text end
      if t.kind == "name" and not text_at(list, i - 1):find("^[.:]$") then
         local is_argument = text_at(list, i - 1) == "(" and CHANGES_ARGUMENT[text_at(list, i - 2)]
         found.reads[t.text] = not is_local[t.text] or nil
         if is_argument or open[t.depth] ~= "{" and is_target(list, i) then
            found.changes[t.text] = found.reads[t.text]
            if is_argument or text_at(list, i + 1):find("^[.[]$") then
               found.changes_field = true
            end
         end
      end
   end
   return found
end

--- The name and the value of an entry that is one assignment or one function.
---@param text string
---@return string? name
---@return string? value
function M.definition(text)
   text = text:gsub("^%s*local%s", "")
   local name, value = text:match("^%s*([%a_][%w_]*)%s*=%s*(.*)")
   if not name then
      name, value = text:match("^%s*function%s+([%w_]+)(.*)")
      value = name and "function" .. value
   end
   if name and loadstring("return " .. value) then return name, value end
end

--- What a text changes, together with the functions and tables that it names.
---@param text string
---@param values table<string, string> the texts of the variables' values
---@return table<string, true>
local function changes_of(text, values)
   local texts, reached, changes, changes_field = { text }, {}, {}, false
   for _, one in ipairs(texts) do
      local found = scan(one)
      changes_field = changes_field or found.changes_field
      for name in pairs(found.changes) do changes[name] = true end
      for name in pairs(found.reads) do
         if not reached[name] then texts[#texts + 1], reached[name] = values[name], values[name] end
      end
   end
   for name, value in pairs(changes_field and reached or {}) do
      if value:find("^{") then changes[name] = true end
   end
   return changes
end

---@param value string
---@return boolean
local function is_stream(value)
   return (value:find("^[%w_.]+%s*:") or value:find("^mill%.")) ~= nil
end

--- To define a function or a stream runs none of its code.
---@param texts string[] the entries
---@return table<string, true>[] the variables that each may change, besides the one that it defines
function M.of(texts)
   local values, list = {}, {}
   for i, text in ipairs(texts) do
      local name, value = M.definition(text)
      local called = value and value:match("^([%w_.]+)%s*[(\"'{]")
      local runs = not name or called and called ~= "function" and not is_stream(value)
      list[i] = runs and changes_of(value or text, values) or {}
      if name then values[name] = not is_stream(value) and value or nil end
   end
   return list
end

return M
