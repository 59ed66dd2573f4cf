--- What a term (terms.lua) shows of the value that a column gets.
local records = require "tidemill.values.records"
local terms = require "tidemill.compile.terms"

local M = {}

--- Aggregates whose result is one of their values.
M.CHOOSES = { first = true, last = true, max = true, min = true }
M.IS_BOUND = { window_start = true, window_end = true }

--- The record that a call of mill.pick makes, if its names are known; or else the call.
---@param call table
---@return table term
local function picked(call)
   local fields = {}
   for i = 3, #call do
      local name = call[i].value
      if type(name) ~= "string" then return call end
      fields[name] = terms.field(call[2], name)
   end
   return terms.table(fields)
end

---@param term table
---@return table[] terms one of which it is; only itself if no more is known
local function unfold(term)
   if term.op == "choice" then return { term[2], term[3] } end
   if term.op == "either" then return term end
   if term.op == "result" then return { M.CHOOSES[term.name] and term[1] or term } end
   if term.op == "call" and rawequal(term[1].value, records.pick) then return { picked(term) } end
   if term.op ~= "field" then return { term } end
   local fields = {}
   for i, record in ipairs(M.cases(term[1])) do fields[i] = M.field(record, term.name) end
   return fields
end

--- Like terms.field, but it also knows the sides of a join that keeps no records.
---@param record table
---@param name string|integer
---@return table term
function M.field(record, name)
   local sides = record.op == "result" and record[1] and record[1].sides
   return sides and sides[name] or terms.field(record, name)
end

--- All that a term can be, through branches, unions and aggregates that choose a value.
---@param term table
---@return table[] terms
function M.cases(term)
   local found, seen = {}, {}
   local function visit(one)
      if seen[one] then return end
      seen[one] = true
      for _, case in ipairs(unfold(one)) do
         if case == one then found[#found + 1] = one else visit(case) end
      end
   end
   visit(term)
   return found
end

--- The columns that the key of a pair may fill.
---@param columns tidemill.Columns
---@return string[]
function M.key_columns(columns)
   local names = {}
   for _, name in ipairs(columns.key or {}) do
      if not M.IS_BOUND[name] then names[#names + 1] = name end
   end
   return names[1] and names or { "key" }
end

--- The parts of a key, by their places among its columns.
---@param key table a term of M.cases
---@param names string[] the columns
---@return table[] parts
---@return "list"|"object"|nil form nil: the key is taken for a single value
function M.parts_of(key, names)
   if key.op ~= "table" or #key ~= #key.keys or #key == 0 then return { key } end
   if key.keys[#key] == #key then return key, "list" end
   local parts = {}
   for i, name in ipairs(names) do parts[i] = terms.field(key, name) end
   return parts, "object"
end

return M
