--- Objects that scripts pass in place of a function: mill.sum, min, max, count and avg to reduce
--- values; these and others for summarize; mill.words and mill.split for flat_map.
local field_names = require "tidemill.api.field_names"
local ignored_arguments = require "tidemill.api.ignored_arguments"
local options = require "tidemill.api.options"

local M = {}

local READING = { may_lack = true, skips_strings = true, may_be_empty = true }

local Aggregate = {}
Aggregate.__index = Aggregate
Aggregate.__tostring = function(a) return "mill." .. a.name end

--- The aggregate of a field, of what by(value, key) returns, or of the values themselves.
---@param asked table? what a percentile or a histogram gives: api/sketches.lua
function M.make(name, by, asked)
   if by ~= nil and type(by) ~= "function" and type(by) ~= "string" then
      options.fail("mill.%s: needs a field's name or a function, not %s", name, options.show(by))
   end
   return setmetatable({
      name = name, by = field_names.check_optional("mill." .. name, by, READING),
      field = type(by) == "string" and by or nil, asked = asked, is_called = true,
   }, Aggregate)
end

--- mill.max("price"), mill.max(f) or mill.max().
Aggregate.__call = function(self, by, ...)
   local made, ignored = M.make(self.name, by, self.asked), ignored_arguments.first(...)
   made.ignored = ignored and ignored_arguments.text(tostring(self), ignored,
      "it takes one field, or one function")
   return made
end

local Splitter = {}
Splitter.__index = Splitter
Splitter.__tostring = function(s)
   return s.separator == "" and "mill.words" or ("mill.split(%q)"):format(s.separator)
end

local FOLDS = { sum = true, min = true, max = true, count = true, avg = true }

for _, name in ipairs { "sum", "min", "max", "count", "avg", "distinct", "first", "last",
   "approx_distinct", "stddev" } do
   M[name] = setmetatable({ name = name }, Aggregate)
end

--- Splits a text at blanks, as awk does.
M.words = setmetatable({ separator = "" }, Splitter)

--- Splits a text at each separator. Fields may be empty.
function M.split(separator)
   if type(separator) ~= "string" or separator == "" or #separator > 255 then
      error("mill.split: the separator must be a string of 1 to 255 bytes", 2)
   end
   return setmetatable({ separator = separator }, Splitter)
end

function M.is_aggregate(value)
   return getmetatable(value) == Aggregate
end

--- Whether a value is an aggregate that C can use in place of a function that reduces.
function M.is_fold(value)
   return M.is_aggregate(value) and FOLDS[value.name] and not value.by or false
end

--- How a reducing operator combines two values: fields of its node.
---@param f function|table  the script's function, or an aggregate such as mill.sum
function M.node_of(name, f)
   if M.is_fold(f) then return { combine = f.name } end
   if M.is_aggregate(f) then
      options.fail("%s: %s of a field, or of what a function returns, works only in "
         .. "summarize_by_key", name, tostring(f))
   end
   return { combine = "lua", fn = options.check_function(name, f) }
end

function M.is_splitter(value)
   return getmetatable(value) == Splitter
end

local AGGREGATES_MAX = 50

--- Check the aggregates that a script gives summarize.
---@return table fields of a node; its `parts` are {name=, stored_name=, kind=, fn=, field=, asked=}
function M.check_row(name, given)
   if type(given) ~= "table" or next(given) == nil then
      options.fail("%s: needs aggregates by name: {n = mill.count(), high = mill.max(\"price\")}",
         name)
   end
   local aggregates = {}
   for field, aggregate in pairs(given) do
      if type(field) ~= "string" then
         options.fail("%s: each aggregate needs a name: {count = mill.count()}", name)
      elseif not M.is_aggregate(aggregate) then
         options.fail("%s: %s must be an aggregate such as mill.count(), not %s", name, field,
            options.show(aggregate))
      end
      local asked = aggregate.asked
      aggregates[#aggregates + 1] = {
         name = field, kind = aggregate.name, fn = aggregate.by, field = aggregate.field,
         asked = asked, stored_name = asked and asked.tag and field .. "\0" .. asked.tag or field,
         ignored = aggregate.ignored,
      }
   end
   if #aggregates > AGGREGATES_MAX then
      options.fail("%s: has %d aggregates; at most %d are possible", name, #aggregates,
         AGGREGATES_MAX)
   end
   table.sort(aggregates, function(a, b) return a.name < b.name end)
   return { combine = "summary", parts = aggregates }
end

--- What the name of an aggregate does not tell.
---@param aggregate table of a node's `parts`
---@return string
function M.kind_of(aggregate)
   if aggregate.kind ~= "histogram" then return aggregate.kind end
   local bounds = {}
   for i, bound in ipairs(aggregate.asked.numbers) do bounds[i] = ("%.15g"):format(bound) end
   return ("histogram {%s}"):format(table.concat(bounds, ", "))
end

return M
