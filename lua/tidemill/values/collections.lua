--- Small functions on lists, sets and graphs. None is meant for the path of records.
local M = {}

--- The matches of a pattern, in order.
---@param text string
---@param pattern string
---@return string[]
function M.matches(text, pattern)
   local list = {}
   for match in text:gmatch(pattern) do list[#list + 1] = match end
   return list
end

--- The lines of a text, without their ends. If the text ends with one, the last line is empty.
---@param text string
---@return string[]
function M.lines(text) return M.matches(text .. "\n", "([^\n]*)\n") end

---@param list any[]|string or words with blanks between them
---@return table<any, true>
function M.set_of(list)
   local set = {}
   if type(list) == "string" then list = M.matches(list, "%S+") end
   for _, element in ipairs(list) do set[element] = true end
   return set
end

---@param t table whose keys are all strings, or all numbers
---@return any[]
function M.sorted_keys(t)
   local keys = {}
   for key in next, t do keys[#keys + 1] = key end
   table.sort(keys)
   return keys
end

--- A new table with the members of one or two others. Those of the second win.
---@param first table?
---@param second table?
---@return table
function M.merged(first, second)
   local result = {}
   for key, value in next, first or {} do result[key] = value end
   for key, value in next, second or {} do result[key] = value end
   return result
end

--- Walk a graph. Each element comes once, after those that it leads to.
---@param starts any[]
---@param next_of fun(element: any): any[]
---@return any[] list
---@return table<any, true> set
function M.reached(starts, next_of)
   local list, seen = {}, {}
   local function visit(elements)
      for _, element in ipairs(elements) do
         if not seen[element] then
            seen[element] = true
            visit(next_of(element))
            list[#list + 1] = element
         end
      end
   end
   visit(starts)
   return list, seen
end

--- The elements of a list that have a field.
---@param list table[]
---@param field string
---@return table[]
function M.having(list, field)
   local found = {}
   for _, element in ipairs(list) do found[#found + 1] = element[field] and element or nil end
   return found
end

return M
