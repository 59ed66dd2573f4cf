--- Compares the rows that a test expects with those that came. Rows are texts of JSON.
local collections = require "tidemill.values.collections"
local marks = require "tidemill.values.marks"
local matching = require "tidemill.tools.matching"
local records = require "tidemill.values.records"

local M = {}

--- Return a value as text without its numbers, and append the numbers to a list.
local function shape_of(value, numbers)
   if type(value) == "number" then
      numbers[#numbers + 1] = value
      return "#"
   elseif type(value) ~= "table" or value == marks.null or next(value) == nil then
      return records.json.encode(value)
   end
   local names, texts = collections.sorted_keys(value), {}
   for i, name in ipairs(names) do
      texts[i] = records.json.encode(name) .. ":" .. shape_of(value[name], numbers)
   end
   return "{" .. table.concat(texts, ",") .. "}"
end

local function read(rows)
   local list = {}
   for i, row in ipairs(rows) do
      local ok, value = pcall(records.json.decode, row)
      local numbers = {}
      list[i] = { shape = ok and shape_of(value, numbers) or row, numbers = numbers }
   end
   return list
end

local function is_near(a, b, tolerance)
   if a.shape ~= b.shape then return false end
   for i, n in ipairs(a.numbers) do
      if math.abs(n - b.numbers[i]) > tolerance then return false end
   end
   return true
end

--- Group the indexes of rows by shape: only rows of one shape can be near each other.
local function group(list)
   local groups = {}
   for i, row in ipairs(list) do
      groups[row.shape] = groups[row.shape] or {}
      table.insert(groups[row.shape], i)
   end
   return groups
end

local function without(rows, found)
   local rest = {}
   for i, row in ipairs(rows) do
      if not found[i] then rest[#rest + 1] = row end
   end
   return rest
end

--- Return the rows of each list that have no partner in the other list, within a tolerance.
local function find_missing_near(wanted, came, tolerance)
   local a, b = read(wanted), read(came)
   local groups, is_found, has_come = group(b), {}, {}
   for shape, list in pairs(group(a)) do
      local others = groups[shape] or {}
      local partner_of, taken_by = matching.match(#list, #others, function(i, j)
         return is_near(a[list[i]], b[others[j]], tolerance)
      end)
      for i in pairs(partner_of) do is_found[list[i]] = true end
      for j in pairs(taken_by) do has_come[others[j]] = true end
   end
   return without(wanted, is_found), without(came, has_come)
end

--- Return the rows of `from` that `list` lacks. Duplicates count.
local function find_missing(from, list)
   local count, rest = {}, {}
   for _, row in ipairs(list) do count[row] = (count[row] or 0) + 1 end
   for _, row in ipairs(from) do
      if (count[row] or 0) > 0 then
         count[row] = count[row] - 1
      else
         rest[#rest + 1] = row
      end
   end
   return rest
end

local function is_same_order(wanted, came, tolerance)
   if not tolerance then return table.concat(wanted, "\n") == table.concat(came, "\n") end
   local a, b = read(wanted), read(came)
   for i = 1, math.max(#a, #b) do
      if not a[i] or not b[i] or not is_near(a[i], b[i], tolerance) then return false end
   end
   return true
end

--- The rows of each list that have no partner in the other.
---@param wanted string[]
---@param came string[]
---@param tolerance number? how far apart two numbers may be
---@return string[] missing, string[] unwanted
function M.unmatched(wanted, came, tolerance)
   if tolerance then return find_missing_near(wanted, came, tolerance) end
   return find_missing(wanted, came), find_missing(came, wanted)
end

--- What differs, as "- wanted" and "+ came"; nil if nothing does.
---@param in_order boolean
---@param tolerance number? how far apart two numbers may be
function M.difference(wanted, came, in_order, tolerance)
   if in_order and is_same_order(wanted, came, tolerance) then return nil end
   local missing, unwanted = M.unmatched(wanted, came, tolerance)
   local out = {}
   for _, row in ipairs(missing) do out[#out + 1] = "  - " .. row end
   for _, row in ipairs(unwanted) do out[#out + 1] = "  + " .. row end
   if #out == 0 and not in_order then return nil end
   if #out == 0 then out = { "  in another order:", "  " .. table.concat(came, "\n  ") } end
   return table.concat(out, "\n")
end

return M
