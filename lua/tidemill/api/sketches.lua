--- Aggregates that take numbers as an argument: percentile, percentiles and histogram. The checked
--- argument becomes the aggregate's field `asked`, {numbers=, names=, tag=, note=}:
---
---     numbers  the percents or bounds, ascending
---     names    the fields of the result's row; nil if the result is one number
---     tag      differs between two aggregates that cannot use each other's stored values
---     note     a warning for the start, if the numbers look like a mistake
local abi = require "tidemill.abi"
local aggregates = require "tidemill.api.aggregates"
local field_names = require "tidemill.api.field_names"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"

local M = {}

local NUMBERS_MAX = 100
local DIGITS_MAX = 40 -- a name is a column, and PostgreSQL's have at most 63 bytes

--- A number as a part of a name that SQL and Lua take without quotes: 99.9 is 99_9.
local function spell(what, n)
   for decimals = 0, DIGITS_MAX - 2 do
      local text = ("%." .. decimals .. "f"):format(math.abs(n))
      if tonumber(text) == math.abs(n) and #text <= DIGITS_MAX then
         return (n < 0 and "minus_" or "") .. text:gsub("%.", "_")
      end
   end
   options.fail("%s: %s has too many digits for the name of a field", what, options.show(n))
end

local function check_percent(what, percent)
   if type(percent) ~= "number" or not (percent >= 0 and percent <= 100) then
      options.fail("%s: needs a percent from 0 to 100, such as 99, not %s%s", what,
         options.show(percent), type(percent) == "table" and "; for several, use percentiles" or "")
   end
   return percent
end

--- @return number[] a copy
local function check_list(what, list, example)
   local count, numbers = 0, {}
   for _ in pairs(type(list) == "table" and list or {}) do count = count + 1 end
   for i = 1, count do
      numbers[i] = type(list[i]) == "number" and list[i] == list[i] and list[i] or nil
      if not numbers[i] then count = 0 end
   end
   if count == 0 then
      options.fail("%s: needs a list of numbers, such as %s, not %s", what, example,
         options.show(list))
   elseif count > NUMBERS_MAX then
      options.fail("%s: has %d numbers; at most %d are possible", what, count, NUMBERS_MAX)
   end
   return numbers
end

local function name_all(what, prefix, numbers)
   local names = {}
   table.sort(numbers)
   for i, n in ipairs(numbers) do
      if n == numbers[i - 1] then options.fail("%s: has %s twice", what, options.show(n)) end
      names[i] = prefix .. spell(what, n)
   end
   return names
end

--- Returns a warning if all percents are below 1, since other engines take quantiles from 0 to 1.
local function note_fractions(what, percents)
   local most = math.max(unpack(percents))
   if most == 0 or most >= 1 then return nil end
   return ("%s%s takes percents, so %.14g is near the smallest value; did you mean %.14g?")
      :format(options.where(), what, most, most * 100)
end

---@param what string
---@param given table? the options
---@return string kind of aggregate
local function kind_of_percentile(what, given)
   local checked = options.check(what, rooms.group "percentile", given)
   return checked.exact and "exact_percentile" or "percentile"
end

local checks = {}

function checks.percentile(what, percent, given)
   local percents = { check_percent(what, percent) }
   return kind_of_percentile(what, given),
      { numbers = percents, note = note_fractions(what, percents) }
end

function checks.percentiles(what, list, given)
   local percents = check_list(what, list, "{50, 95, 99}")
   for _, percent in ipairs(percents) do check_percent(what, percent) end
   return kind_of_percentile(what, given), { numbers = percents,
      names = name_all(what, "p", percents), note = note_fractions(what, percents) }
end

function checks.histogram(what, list)
   local bounds = check_list(what, list, "{10, 100, 1000}")
   if #bounds > 1 and bounds[#bounds] == math.huge then table.remove(bounds) end -- le_inf, below
   local names = name_all(what, "le_", bounds)
   local all = table.concat(names, " ")
   names[#names + 1] = "le_inf"
   return "histogram",
      { numbers = bounds, names = names, tag = ("%.0f"):format(abi.C.mill_hash(all, #all)) }
end

--- The arguments (f, numbers, options), of which f may be left out.
local function order(f, numbers, given)
   local is_last = numbers == nil or field_names.is_options(numbers)
      or type(numbers) == "table" and next(numbers) == nil
   if is_last and given == nil and type(f) ~= "string" and type(f) ~= "function" then
      return nil, f, numbers
   end
   return f, numbers, given
end

for name, check in pairs(checks) do
   --- For example mill.percentile("took", 99).
   M[name] = function(...)
      local f, numbers, given = order(...)
      local kind, asked = check("mill." .. name, numbers, given)
      return aggregates.make(kind, f, asked)
   end
end

--- Make such an aggregate for a method of windows. There, a record without the field fails.
function M.of_windows(name, ...)
   local f, numbers, given = order(...)
   local kind, asked = checks[name](name, numbers, given)
   return aggregates.make(kind, field_names.check_optional(name, f), asked)
end

return M
