--- The methods for windows of event time. tumbling(), sliding(), session() and running() on pairs
--- return a Windows object, whose aggregates return a stream of (key, value, window).
local aggregates = require "tidemill.api.aggregates"
local bounds = require "tidemill.operators.windows.bounds"
local changing = require "tidemill.operators.changes.aggregates"
local declared = require "tidemill.operators.windows"
local editions = require "tidemill.api.editions"
local field_names = require "tidemill.api.field_names"
local fill = require "tidemill.operators.windows.fill"
local ignored_arguments = require "tidemill.api.ignored_arguments"
local inference = require "tidemill.operators.changes.inference"
local inputs = require "tidemill.api.inputs"
local migration = require "tidemill.api.migration"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local rows = require "tidemill.operators.changes.rows"
local sketches = require "tidemill.api.sketches"
local step_names = require "tidemill.api.step_names"
local timing = require "tidemill.api.timing"
local top_keys = require "tidemill.operators.windows.top_keys"
local units = require "tidemill.api.units"

local M = {}

--- The first words of the labels of windows in event time (tools/declared.lua).
M.KINDS = { tumbling = true, sliding = true, session = true }

local Windows = {}
Windows.__index = Windows
--- For the prompt, which cannot show rows yet (tools/playground.lua).
Windows.__unfinished = "(windows: add what to compute, such as :count() or :sum(); Tab lists it)"

local function fail(name, format, ...)
   options.fail(name .. ": " .. format, ...)
end

--- Give streams the methods.
---@param add function adds a node after a stream, and returns the node's stream
function M.install(Stream, add)
   M.add, Stream.top_keys = add, top_keys.method
   for _, name in ipairs { "tumbling", "sliding", "session", "running", "by_window" } do
      Stream[name] = function(...) return setmetatable(bounds[name](...), Windows) end
   end
end

--- The stream of an aggregate's results, with the rows of the option fill.
local function add_fill(self, stream)
   local filling = rawget(self, "fill")
   if not filling then return stream end
   if stream.node.reads_changes and stream.node.changes then
      fail(self.window.kind, "fill cannot follow results that are withdrawn, and %s gives rows "
         .. "that change. Put updates() before the window, or leave fill out",
         self.stream.node.changes.from)
   end
   stream.node.is_filled = true
   return M.add(stream, fill.node_after(stream.node, filling))
end

local HOUR_MS = 3600000

--- How far behind the watermark a record can be that a window still takes.
---@param window table
---@return number ms
local function reach_of(window)
   local size = units.PERIODS[window.unit] or window.size
   size = size + (window.unit and 2 * HOUR_MS or 0) -- the clocks may be set back
   -- The end of --once moves the watermark to a window's end, and does not use up correct_for.
   return window.correct_for and 2 * size + window.correct_for or size
end

--- Let the records that a window takes reach it. An operator before it that has `wait_for` takes
--- them, too.
---@param found { seen: table, blocks: table[], is_open: boolean? } gets the other operators, for
--- which such records are late, and whether some way has none of them
local function open_way(window, node, found)
   if found.seen[node] then return end
   if not node.event or node.changes then
      found.is_open = true
      return
   end
   found.seen[node] = true
   if node.wait_for then
      -- After a union, the window may wait longer than this input.
      local slower = timing.max_delay_of(window.event) - timing.max_delay_of(node.event)
      slower = math.max(0, slower)
      node.wait_for(not window.window.is_endless and reach_of(window.window) + slower or nil,
         window)
   elseif node.refuses_late or node.window then
      table.insert(found.blocks, node)
      return
   end
   for _, input in ipairs(node.inputs or { node.input }) do open_way(window, input, found) end
end

--- Open the ways to a window, and check that late records can reach its correct_for.
---@param window table its node
---@param input table
local function open_ways(window, input)
   local found = { seen = {}, blocks = {} }
   open_way(window, input, found)
   for _, node in ipairs(window.window.correct_for and found.blocks or {}) do
      local why = ("records behind the watermark are late for %s at %s before it, so they correct "
         .. "nothing; raise max_delay to wait for them"):format(step_names.of(node), node.line)
      table.insert(node.job.notes, editions.hint(("%s at %s has correct_for, but %s")
         :format(step_names.of(window), window.line, why)))
      if not found.is_open then
         editions.refuse("window_mistakes", ("correct_for: %s, and remove correct_for%s"):format(
            why, node.window and "; or move correct_for to the first window"
            or node.ends_with_timers and '; or give that step order = "arrival"' or ""))
      end
   end
end

--- Whether an aggregate takes its values in the order of their times.
---@param node table
---@return boolean
local function is_ordered(node)
   for _, part in ipairs(node.parts or {}) do
      if part.kind == "first" or part.kind == "last" then return true end
   end
   return node.elements == "list" or node.built_in == "top"
end

--- running() needs the times of its records only for such an aggregate.
---@param node table
---@param input table
local function order_by_time(node, input)
   if node.window.is_endless and input.event and is_ordered(node) then
      node.has_row_times = true
      inputs.keep_times(input)
   end
end

--- Say how the results of events change (operators/changes/inference.lua).
local function describe_changes(node, input)
   local window = node.window
   if window.emit ~= "update" and not window.correct_for then return end
   node.changes = {
      for_ms = window.is_endless and math.huge or rows.changes_for(window, window.correct_for),
      is_released = true, is_plain = true, is_corrected = window.correct_for ~= nil,
      never_go = not node.merges_windows,
   }
   node.nulls_from = node.merges_windows and node or nil
   if window.is_endless then node.row_time = input.event end
end

--- fill cannot follow results that are withdrawn. 0.3.0 accepted it after updates, so that chain
--- goes on taking each version for a record.
---@param self table windows
---@return table stream
local function input_of(self)
   local input = self.stream.node
   if not (input.changes and input.event and inference.passes_for_events(input)
      and rawget(self, "fill") and self.window.correct_for) then
      return self.stream
   end
   inference.refuse(input.job, "running_versions", "%s: with fill and correct_for, each version of "
      .. "a row of %s counts as one more record. Leave one of the two out, or write updates() "
      .. "before the window", self.window.kind, input.changes.from)
   return self.stream:updates()
end

local function aggregate(self, name, node)
   local before = input_of(self)
   local input = before.node
   node.kind = (self.window.is_endless and "running" or self.window.kind) .. "_" .. name
   node.merges_windows = self.window.kind == "session"
   node.stage = node.merges_windows and "sessions" or node.elements and "elements" or "windows"
   node.window, node.keyed = self.window, true
   node.ttl = self.window.ttl
   node.ages_by = node.ttl and input.event
   if input.changes then
      changing.adapt(node, input, self.window.is_new)
   else
      describe_changes(node, input)
      order_by_time(node, input)
   end
   local stream = M.add(before, node)
   if not self.window.is_endless then node.event, node.windowed = inference.time_of(input), true end
   open_ways(node, input)
   return add_fill(self, stream)
end

--- An aggregate whose stored values the script defines, and may migrate.
local function aggregate_of_form(self, name, node, given)
   return aggregate(self, name, migration.add(name, node,
      options.check(name, rooms.group "migration", given)))
end

--- The function f(value, key) of an aggregate, or the name of a field; both may be missing.
local function check_optional(name, f)
   return field_names.check_optional(name, f, { may_be_empty = true })
end

for _, name in ipairs { "sum", "min", "max", "avg" } do
   --- The aggregate of f(value, key), or without f of the values.
   Windows[name] = function(self, f)
      return aggregate(self, name, { combine = name, fn = check_optional(name, f) })
   end
end

--- As for streams, mill.sum and the like can replace f: reduce(mill.sum) is sum().
function Windows:reduce(f, given)
   if aggregates.is_aggregate(f) then
      if f.asked then
         local name = f.name:gsub("^exact_", "")
         fail("reduce", "write :%s(...) in place of :reduce(mill.%s(...))", name, name)
      end
      if f.by then
         ignored_arguments.note(self, ignored_arguments.text("reduce", f.field or f.by,
            ("write :summarize { NAME = mill.%s(...) }"):format(f.name)))
      end
      return self[f.name](self)
   end
   return aggregate_of_form(self, "reduce",
      { combine = "lua", fn = options.check_function("reduce", f) }, given)
end

--- An aggregate that needs single values. Windows keep them one by one, outside of the Lua heap. A
--- session may merge with others, so it keeps them all in one value.
local function gather(self, name, node, given)
   if self.window.kind == "session" then
      node.combine, node.gathers, node.built_in = "lua", true, name
   else
      node.combine, node.elements = "count", name
   end
   return aggregate_of_form(self, name, node, given)
end

--- The number of different f(value, key), or without f of different values.
function Windows:distinct(f)
   return gather(self, "distinct", { fn = check_optional("distinct", f) })
end

Windows.count_distinct = Windows.distinct

--- The n values with the largest f(value, key), largest first. Of equal ones, the earlier come
--- first; with `ties`, all that are as good as the last one come, too.
function Windows:top(n, f, given)
   options.check_count("top", "how many", n)
   if field_names.is_options(f) then
      options.fail("top: needs a function or a field's name before its options; to rank the "
         .. "values themselves, write top(%d, nil, { ... })", n)
   end
   local checked = options.check("top", rooms.options("Windows", "top"), given)
   return aggregate(self, "top", migration.add("top", {
      combine = "lua", gathers = true, built_in = "top", n = n, fn = check_optional("top", f),
      ranked = not checked.ties, ties = checked.ties,
   }, checked))
end

--- An aggregate that runs as a summarize with a single field.
local function single(self, given)
   local node = aggregates.check_row(given.name, { value = given })
   node.is_single = true
   return aggregate(self, given.name, node)
end

--- Its state is that of a summarize, so its kind must differ from that of a plain count.
local function count_some(self, f)
   field_names.check_condition("count", f)
   local node = aggregates.check_row("count", { value = aggregates.make("count", f) })
   node.is_single = true
   node.title = (self.window.is_endless and "running" or self.window.kind) .. "_count"
   return aggregate(self, "summarize", node)
end

--- The number of records, or of those for which f(value, key) is true.
function Windows:count(f)
   if ignored_arguments.first(f) then
      if editions.follows("count_with_condition") then return count_some(self, f) end
      ignored_arguments.note(self, editions.hint(ignored_arguments.text("count", f,
         "it counts all records; to count some, put :filter(...) before it")))
   end
   return aggregate(self, "count", { combine = "count" })
end

--- The value of f(value, key) in the first or the last record, by time and position.
for _, name in ipairs { "first", "last" } do
   Windows[name] = function(self, f)
      return single(self, aggregates[name](f))
   end
end

for _, name in ipairs { "approx_distinct", "stddev" } do
   Windows[name] = function(self, f)
      return single(self, aggregates.make(name, check_optional(name, f)))
   end
end

--- percentile and percentiles are one kind of operator, so each can take over the other's state.
function Windows:percentile(f, percent, given)
   return single(self, sketches.of_windows("percentile", f, percent, given))
end

function Windows:percentiles(f, percents, given)
   return single(self, sketches.of_windows("percentiles", f, percents, given))
end

function Windows:histogram(f, limits)
   return single(self, sketches.of_windows("histogram", f, limits))
end

--- Rooms with aggregates that need a stage before the window. Each has:
---
---     NAMES    of its methods
---     make     function(name, ...): the aggregate of a method, as summarize takes it
---     is_own   function(value): whether a value is such an aggregate
---     prepare  function(windows, name, aggregates): returns the stream that the window reads, and
---              the fields of its node
local EXTENSIONS = rooms.code "window_aggregates"

local function extended(self, room, name, given)
   local stream, node = room.prepare(self, name, given)
   node.is_single = name ~= "summarize" or nil
   return aggregate({ stream = stream, window = self.window, fill = rawget(self, "fill") }, name,
      node)
end

local more_names = ""
for _, room in ipairs(EXTENSIONS) do
   for _, name in ipairs(room.NAMES) do
      more_names = more_names .. name .. ", "
      Windows[name] = function(self, ...)
         return extended(self, room, name, { value = room.make(name, ...) })
      end
   end
end

--- A row of several aggregates.
function Windows:summarize(given)
   for _, room in ipairs(EXTENSIONS) do
      for _, one in pairs(type(given) == "table" and given or {}) do
         if room.is_own(one) then return extended(self, room, "summarize", given) end
      end
   end
   return aggregate(self, "summarize", aggregates.check_row("summarize", given))
end

--- All values, in order of time, then of position.
function Windows:list(given)
   return gather(self, "list", {}, given)
end

--- init(key), add(acc, value, key), merge(acc, acc), result(acc, key, window).
function Windows:aggregate(functions, given)
   local checked = options.check("aggregate", declared.classes.Accumulator.fields, functions)
   for _, name in ipairs { "init", "add", "merge" } do
      if not checked[name] then fail("aggregate", "needs %s, a function", name) end
   end
   return aggregate_of_form(self, "aggregate", { combine = "lua", gathers = true, acc = checked },
      given)
end

ignored_arguments.watch(Windows, "Windows", ignored_arguments.note)

setmetatable(Windows, {
   __index = function(_, name)
      if rooms.METHODS.Stream[name] then
         options.fail("%s: a window or running() needs an aggregate first, as in :count():%s(...)",
            name, name)
      elseif type(name) == "string" then
         options.fail("windows have no aggregate %q; there are count, sum, min, max, avg, "
            .. "distinct, approx_distinct, stddev, percentile, percentiles, histogram, first, "
            .. "last, %stop, list, summarize, reduce and aggregate", name, more_names)
      end
   end,
})

return M
