--- Lays out the chains of a saved script, one step on each line.
local rooms = require "tidemill.api.rooms"
local tokens = require "tidemill.tools.tokens"

local M = {}

---@param name string
---@return boolean
local function is_step(name)
   for class, methods in pairs(rooms.METHODS) do
      if class ~= "Job" and not class:find("^%l") and methods[name] then return true end
   end
   return false
end

--- The colons of the steps that are outside of all brackets and functions. The first call of a job
--- is its source, and stays beside it.
---@param list table[] tokens
---@param job string the job's variable
---@return integer[]
local function find_steps(list, job)
   local steps = {}
   for i, t in ipairs(list) do
      if t.depth == 0 and t.text == "->" then return {} end
      local name = t.depth == 0 and tokens.method_at(list, i)
      if name and name ~= "named" and list[i - 1].text ~= job and is_step(name) then
         steps[#steps + 1] = i
      end
   end
   return steps
end

--- A single step after a variable stays on its line.
---@param text string a statement
---@param job string the job's variable
---@return string
function M.one_step_a_line(text, job)
   local list = tokens.of(text)
   local steps = find_steps(list, job)
   if #steps == 1 and list[steps[1] - 1].kind == "name" then return text end
   local parts, at = {}, 1
   for _, i in ipairs(steps) do
      parts[#parts + 1] = text:sub(at, list[i].from - 1):match("^.*%S")
      at = list[i].from
   end
   parts[#parts + 1] = text:sub(at)
   return table.concat(parts, "\n   ")
end

---@param texts string[]
---@return table<string, integer> how often each name occurs
local function count_names(texts)
   local counts = {}
   for _, text in ipairs(texts) do
      for _, t in ipairs(tokens.of(text)) do counts[t.text] = (counts[t.text] or 0) + 1 end
   end
   return counts
end

---@param text string
---@param names table<string, string>
---@return string
local function replace_names(text, names)
   return tokens.replace(text, function(t) return names[t.text] or t.text end)
end

--- Whether a text has a chain that begins with a variable, outside of all functions.
---@param text string
---@param name string
---@return boolean
local function goes_on_from(text, name)
   return (text:gsub("^%s*[%w_ ]+=", ""):match("^%s*([%w_]+)%s*:") or text) == name
end

--- The prompt keeps each `_` that was used as a variable such as `_3`. One that only the next text
--- goes on from becomes the beginning of that chain. The others get a name.
---@param texts string[]
---@return string[]
function M.without_last_results(texts)
   local counts, names, result = count_names(texts), {}, {}
   for i, text in ipairs(texts) do
      local name, value = text:match("^(_%d+)%s*=%s*(.-)%s*$")
      if name and counts[name] == 2 and goes_on_from(texts[i + 1], name)
         and (loadstring(value) or value:find("^[%a_][%w_]*$")) then
         names[name] = replace_names(value, names) .. (value:find("%-%-[^\n]*$") and "\n" or "")
      else
         if name then names[name] = "result" .. name end
         result[#result + 1] = replace_names(text, names)
      end
   end
   return result
end

return M
