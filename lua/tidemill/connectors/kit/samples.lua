--- Makes other rows from the few that a test has: more of them, harder texts, sparser ids. Pure.
local M = {}

M.HARD_TEXT = " 50% \"é\" \\ a&b=c+d, it's"
local SPARSE_IDS = { 97, 99, 100, 103 }

---@param value any
---@return boolean
local function is_plain_table(value) return type(value) == "table" and not getmetatable(value) end

--- Copy the first of some values. In tables, each field is treated with those of the same name.
---@param values any[] one of each row
---@param change fun(values: any[]): any the new value of a field, or nil
---@return any copy
---@return boolean is_changed
local function rewrite(values, change)
   if not is_plain_table(values[1]) then
      local new = change(values)
      if new == nil then return values[1], false end
      return new, true
   end
   local copy, is_changed = {}, false
   for name in pairs(values[1]) do
      local fields = {}
      for _, value in ipairs(values) do
         if is_plain_table(value) then fields[#fields + 1] = value[name] end
      end
      local field, has_changed = rewrite(fields, change)
      copy[name], is_changed = field, is_changed or has_changed
   end
   return copy, is_changed
end

--- A value like these, for the row with a number. Only one that tells rows apart gets a new one.
---@param values any[]
---@param number integer
---@return any
local function another(values, number)
   local seen = {}
   for _, value in ipairs(values) do
      if seen[value] then return nil end
      seen[value] = true
   end
   if type(values[1]) == "number" then return values[1] + number end
   return type(values[1]) == "string" and values[1] .. number or nil
end

---@param rows any[]
---@param count integer
---@return any[]? rows all different; nil if no field tells rows apart
function M.multiply(rows, count)
   local many = {}
   for i = 1, count do
      local row, is_changed = rewrite(rows, function(values) return another(values, i) end)
      if not is_changed then return nil end
      many[i] = row
   end
   return many
end

---@param rows any[]
---@return any[]? rows the first has HARD_TEXT after its words; nil if it has none
function M.harden(rows)
   local row, is_changed = rewrite(rows, function(values)
      return type(values[1]) == "string" and values[1]:find("^%a[%w ]*$")
         and values[1] .. M.HARD_TEXT or nil
   end)
   return is_changed and { row, unpack(rows, 2) } or nil
end

--- Whether the records have the ids 1, 2, 3, ..., with which a count works as well as an id.
---@param records any[]
---@return boolean
function M.are_dense(records)
   for i, record in ipairs(records) do
      if type(record) ~= "table" or record.id ~= i then return false end
   end
   return records[2] ~= nil
end

--- Give dense records ids with gaps and more digits, in place: the server has the same tables.
---@param records table[]
---@return function undo
function M.spread(records)
   for i, record in ipairs(records) do record.id = SPARSE_IDS[i] or (100 + 2 * i) end
   return function()
      for i, record in ipairs(records) do record.id = i end
   end
end

return M
