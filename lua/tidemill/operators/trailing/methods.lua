--- over() on pairs returns a Trailing object, whose aggregates return a stream of
--- (key, {record =, result =}). ewma() is such an aggregate with a window of its own.
local aggregates = require "tidemill.api.aggregates"
local field_names = require "tidemill.api.field_names"
local ignored_arguments = require "tidemill.api.ignored_arguments"
local inputs = require "tidemill.api.inputs"
local options = require "tidemill.api.options"
local previous_value = require "tidemill.operators.trailing.previous_value"
local reading = require "tidemill.operators.trailing.reading"
local rooms = require "tidemill.api.rooms"
local time_order = require "tidemill.operators.state.time_order"

local M = {}

--- After so many half-lives, the weight of all earlier numbers is lost in rounding.
local HALF_LIVES_KEPT = 64

local ROWS_MAX = 10 ^ 9

local KINDS = "count, sum, avg, stddev, min, max, count_distinct, first, last, previous"

local LAST_RECORDS = "keep the records in a list: :map_with_state(function(k, v, state) "
   .. "local list = state:get() or {}; list[#list + 1] = v; if #list > %d then "
   .. "table.remove(list, 1) end; state:update(list); return k, list end, "
   .. '{ order = "time", gives = "pairs" })'

--- How to get an aggregate that only other windows have.
---@param frame table as add_stage takes it
---@return string
local function way_on(frame)
   if frame.rows == "all" then return 'Use running() in place of over { rows = "all" }' end
   if frame.rows then return "In place of over, " .. LAST_RECORDS:format(frame.rows) end
   return 'Use sliding("1h", "1m") in place of over("1h")'
end

local Trailing = {}
Trailing.__index = Trailing
--- For the prompt, which cannot show rows yet (tools/playground.lua).
Trailing.__unfinished =
   "(trailing windows: add what to compute, such as :count() or :sum(); Tab lists it)"

--- The fields of a node that reads a stream in the order of time.
---@param name string
---@param before table the stream's node
---@return table
local function check_input(name, before)
   inputs.check_pairs(name, before)
   if before.changes then
      options.fail("%s: %s gives rows that change, and %s cannot take back the rows that it has "
         .. "given. Put updates() before it if each version is to count as a record", name,
         before.changes.from, name)
   end
   return time_order.add_order(name, {}, before, "time")
end

--- Add the stage.
---@param self table {stream =, frame = fields of the node: those of check_input, and `size`,
---   `half_life`, or `rows` and `forget_ms`}
---@param kind string of the operator
---@param node table from aggregates.check_row
---@return table stream
local function add_stage(self, kind, node)
   for name, value in pairs(self.frame) do node[name] = value end
   node.kind, node.stage, node.keyed, node.version = kind, "trailing", true, 1
   node.other_fns = {}
   for _, part in ipairs(node.parts) do
      if not reading.KINDS[part.kind] then
         options.fail("summarize: %s is mill.%s, which trailing windows do not have; they have %s. "
            .. "%s", part.name, part.kind, (KINDS:gsub("count_d", "d")), way_on(self.frame))
      elseif part.kind == "previous" and node.rows == 1 then
         options.fail("previous: the window of rows = 1 has only the record itself; write rows = 2")
      end
      table.insert(node.other_fns, part.fn)
   end
   return M.add(self.stream, node)
end

--- The node of one aggregate. As in other windows, a record without its value is a dead letter.
---@param name string of the method
---@param kind string of the aggregate
---@param f any what the script has given
---@return table
local function needing_value(name, kind, f)
   local by = field_names.check_optional(name, f, { may_be_empty = true })
   local node = aggregates.check_row(name, { value = aggregates.make(kind, by) })
   node.is_single, node.needs_value = true, true
   return node
end

for name, kind in pairs {
   sum = "sum", avg = "avg", stddev = "stddev", min = "min", max = "max",
   count_distinct = "distinct",
} do
   Trailing[name] = function(self, f)
      return add_stage(self, "over_" .. kind, needing_value(name, kind, f))
   end
end

for _, name in ipairs { "count", "first", "last", "previous" } do
   Trailing[name] = function(self, f)
      if name == "count" and f ~= nil then field_names.check_condition(name, f) end
      local node = aggregates.check_row(name, { value = aggregates.make(name, f) })
      node.is_single = true
      return add_stage(self, "over_" .. name, node)
   end
end

---@param given table aggregates by name
---@return table stream
function Trailing:summarize(given)
   return add_stage(self, "over_summarize",
      aggregates.check_row("summarize", previous_value.admit(given)))
end

ignored_arguments.watch(Trailing, "Trailing", ignored_arguments.note)

setmetatable(Trailing, {
   __index = function(_, name)
      local is_of_windows = (rooms.METHODS.Windows or {})[name]
      if rooms.METHODS.Stream[name] and not is_of_windows then
         options.fail("%s: over() needs an aggregate first, as in :count():%s(...)", name, name)
      elseif type(name) == "string" then
         local text = ("trailing windows have no aggregate %q; there are %s and summarize")
            :format(name, KINDS)
         if not is_of_windows then options.fail("%s", text) end
         return function(self) options.fail("%s. %s", text, way_on(self.frame)) end
      end
   end,
})

---@param given table the options of over
---@return integer|"all" rows, number? ttl_ms
local function check_rows(given)
   local checked = options.check("over", rooms.options("Stream", "over"), given)
   if checked.rows == "all" then return checked.rows, checked.ttl end
   return options.check_count("over", 'rows = "all", or a number of rows', checked.rows, ROWS_MAX),
      checked.ttl
end

---@param stream table
---@param size any
---@param more any
---@return table trailing
local function over(stream, size, more)
   local frame = check_input("over", stream.node)
   if type(more) == "table" and (more.rows or more.ttl) then
      options.fail('over: takes a duration or rows, not both. To forget a key after a pause, write '
         .. 'over { rows = 10, ttl = "1h" }')
   end
   options.check("over", {}, more)
   if type(size) == "table" then
      frame.rows, frame.forget_ms = check_rows(size)
   else
      frame.size = options.check_length("over", "the size", size, "10m",
         '. For a number of records, write over { rows = 10 } or over { rows = "all" }')
   end
   return setmetatable({ stream = stream, frame = frame }, Trailing)
end

---@param stream table
---@param half_life any
---@param f any
---@return table stream
local function ewma(stream, half_life, f)
   local frame = check_input("ewma", stream.node)
   local ms = options.check_length("ewma", "the half-life, its first argument,", half_life, "10m")
   frame.size, frame.half_life = ms * HALF_LIVES_KEPT, ms
   return add_stage({ stream = stream, frame = frame }, "ewma", needing_value("ewma", "avg", f))
end

--- Give streams the methods.
---@param Stream table
---@param add function adds a node after a stream, and returns the node's stream
function M.install(Stream, add)
   M.add, Stream.over, Stream.ewma = add, over, ewma
end

return M
