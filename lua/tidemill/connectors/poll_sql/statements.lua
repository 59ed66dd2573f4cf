--- The statements around the script's query. PostgreSQL and SQLite take the same ones.
--- A row's place is the list of its values in `o.order`: the cursor, and then the key.
local M = {}

--- The table's name is needed: SQLite takes an unknown "name" alone for a string.
---@param o table
---@param suffix string
---@param separator string
---@return string
local function columns(o, suffix, separator)
   local list = {}
   for i, name in ipairs(o.order) do list[i] = 'q."' .. name:gsub('"', '""') .. '"' .. suffix end
   return table.concat(list, separator)
end

---@param o table
---@return string
local function rows_where(o) -- the query may end with a comment
   return ("SELECT * FROM (%s\n) AS q WHERE "):format((o.query:gsub(";%s*$", "")))
end

---@class tidemill.SqlRange
---@field after any[]? a place
---@field up_to any[]? a place
---@field limit integer
---@field is_reversed boolean?

---@param o table
---@param range tidemill.SqlRange
---@return string sql
---@return any[] parameters
function M.range(o, range)
   local sql, parameters = rows_where(o) .. columns(o, " IS NOT NULL", " AND "), {}
   local function compare(operator, place)
      local numbers = {}
      for i, value in ipairs(place) do
         parameters[#parameters + 1] = value
         numbers[i] = "$" .. #parameters
      end
      return (" AND (%s) %s (%s)")
         :format(columns(o, "", ", "), operator, table.concat(numbers, ", "))
   end
   if range.after then sql = sql .. compare(">", range.after) end
   if range.up_to then sql = sql .. compare("<=", range.up_to) end
   local order = columns(o, range.is_reversed and " DESC" or "", ", ")
   return ("%s ORDER BY %s LIMIT %d"):format(sql, order, range.limit), parameters
end

---@param o table
---@return string sql finds a row that has no place
function M.nulls(o) return rows_where(o) .. columns(o, " IS NULL", " OR ") .. " LIMIT 1" end

return M
