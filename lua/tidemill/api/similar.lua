--- Finds the name that somebody probably meant.
local M = {}

--- How many letters differ, are missing, too many, or changed places with their neighbours.
local function distance(a, b)
   local rows = { [0] = {} }
   for j = 0, #b do rows[0][j] = j end
   for i = 1, #a do
      rows[i] = { [0] = i }
      for j = 1, #b do
         local cost = a:byte(i) == b:byte(j) and 0 or 1
         local best = math.min(rows[i - 1][j] + 1, rows[i][j - 1] + 1, rows[i - 1][j - 1] + cost)
         if i > 1 and j > 1 and a:byte(i) == b:byte(j - 1) and a:byte(i - 1) == b:byte(j) then
            best = math.min(best, rows[i - 2][j - 2] + 1)
         end
         rows[i][j] = best
      end
   end
   return rows[#a][#b]
end

--- Normalize a name, so that "order_date" and "Order Date" are equal.
local function spelling(name) return (name:lower():gsub("[^%w\128-\255]", "_")) end

--- @param names table list of names
--- @return string? the most similar name, if at most a third of its letters is wrong
function M.find(word, names)
   local found, least = nil, math.huge
   for _, name in ipairs(names) do
      if math.abs(#name - #word) <= 2 and #name <= 64 and name ~= word then
         local wrong = distance(spelling(word), spelling(name))
         local is_better = wrong < least or wrong == least and name < found
         if wrong <= math.min(2, #name / 3) and is_better then
            found, least = name, wrong
         end
      end
   end
   return found
end

local RELATED_MAX = 6

-- What SQL and other libraries call our aggregates.
local SYNONYMS = { average = "avg", mean = "avg", median = "percentile", quantile = "percentile",
   std = "stddev", variance = "stddev", unique = "distinct", uniq = "distinct", total = "sum" }

---@param word string
---@param names string[]
---@return string[]
local function related_to(word, names)
   local words, related = {}, {}
   for part in word:lower():gmatch("%w%w%w+") do words[SYNONYMS[part] or part] = true end
   for _, name in ipairs(names) do
      for part in name:gmatch("%w+") do
         if words[part] then
            table.insert(related, part == name and 1 or #related + 1, name)
            break
         end
      end
   end
   return related
end

--- The end of a message about an unknown name: a name that is spelled like it, or else those that
--- have a word in common with it.
---@param word string
---@param known table<string, table> declarations by name
---@return string
function M.advice(word, known)
   local names = {}
   for name, declared in pairs(known) do
      if not declared.is_hidden then names[#names + 1] = name end
   end
   table.sort(names)
   local related = related_to(word, names)
   local meant = not SYNONYMS[word] and M.find(word, names)
      or #related <= RELATED_MAX and table.concat(related, " or ")
   return meant and meant ~= "" and ("; did you mean %s?"):format(meant)
      or "; docs/reference/index.md lists all names"
end

return M
