--- Windows over batches, as Spark Streaming has them: a window of 30s every 10s covers the batches
--- of the last 30 seconds, and gives its results every 10 seconds
--- (engine/pipeline/flow/batch_window.h).
---
--- The stages are those of windows of event time. Here a record's time is that of its batch.
local aggregates = require "tidemill.api.aggregates"
local inputs = require "tidemill.api.inputs"
local migration = require "tidemill.api.migration"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local step_names = require "tidemill.api.step_names"
local units = require "tidemill.api.units"

local M = {}

--- For a message: the multiples of the interval that are nearest to a size.
local function nearest(ms, interval)
   local below = ms - ms % interval
   local above = units.format_duration(below + interval)
   return below == 0 and "the smallest is " .. above
      or ("the nearest are %s and %s"):format(units.format_duration(below), above)
end

--- @param interval integer  ms from one batch of the stream to the next
local function check_size(name, what, value, interval)
   local ms = type(value) == "string" and units.duration(value)
   if not ms then
      options.fail('%s: %s must be a duration such as "10s", not %s%s', name, what,
         options.show(value), type(value) == "string" and "; " .. units.DURATION_FORM or "")
   elseif ms == 0 or ms % interval ~= 0 then
      options.fail("%s: %s %s is not a multiple of %s, the stream's batch interval; %s",
         name, what, value, units.format_duration(interval), nearest(ms, interval))
   end
   return ms
end

--- Give a node its window.
---@param slide string? by default, each batch of the stream gives a window
local function add_window(stream, name, node, size, slide)
   local interval = stream.node.every or stream.job.options.batch
   local ms = check_size(name, "the window", size, interval)
   local every = slide == nil and interval or check_size(name, "the slide", slide, interval)
   node.kind, node.every, node.batch_scope = name, every, "whole"
   if node.inverse then
      node.stage, node.covers = "inverse", ms
      return node
   end
   node.stage = node.elements and "elements" or "windows"
   node.window = { kind = "sliding", size = ms, slide = every, emit = "final", is_by_batch = true,
      pane = units.common_divisor(ms, every) }
   return node
end

local function add_form(name, node, given)
   return migration.add(name, node, options.check(name, rooms.group "migration", given))
end

local methods = {}

--- All records of the window's batches, as if they were one batch.
function methods.window(stream, size, slide)
   local keyed = stream.node.keyed or false
   return add_window(stream, "window",
      { combine = "count", elements = "single", keyed = keyed, global = not keyed }, size, slide)
end

function methods.count_by_window(stream, size, slide)
   return add_window(stream, "count_by_window",
      { combine = "count", global = true, emits_if_empty = true }, size, slide)
end

function methods.count_by_value_and_window(stream, size, slide)
   inputs.check_records("count_by_value_and_window", stream.node)
   return add_window(stream, "count_by_value_and_window",
      { combine = "count", by_value = true, keyed = true }, size, slide)
end

--- @param ... (size, slide, options), or (inverse, size, slide, options)
local function add_reduce(stream, name, node, inverse, ...)
   if type(inverse) ~= "function" then
      local size, slide, given = inverse, ...
      return add_window(stream, name, add_form(name, node, given), size, slide)
   end
   local size, slide, given = ...
   if node.combine ~= "lua" and node.combine ~= "sum" and node.combine ~= "count" then
      options.fail("%s: mill.%s has no inverse", name, node.combine)
   end
   node.inverse = inverse
   -- This form takes no options of migration.
   node.filter = options.check(name, rooms.METHODS.Stream[name].options or {}, given).filter
   return add_window(stream, name, node, size, slide)
end

function methods.reduce_by_window(stream, f, ...)
   inputs.check_records("reduce_by_window", stream.node)
   local node = aggregates.node_of("reduce_by_window", f)
   node.global = true
   return add_reduce(stream, "reduce_by_window", node, ...)
end

function methods.reduce_by_key_and_window(stream, f, ...)
   inputs.check_pairs("reduce_by_key_and_window", stream.node)
   local node = aggregates.node_of("reduce_by_key_and_window", f)
   node.keyed = true
   return add_reduce(stream, "reduce_by_key_and_window", node, ...)
end

function methods.group_by_key_and_window(stream, size, slide)
   inputs.check_pairs("group_by_key_and_window", stream.node)
   return add_window(stream, "group_by_key_and_window",
      { combine = "count", elements = "list", keyed = true }, size, slide)
end

--- Give streams the methods.
---@param add function adds a node after a stream, and returns the node's stream
function M.install(Stream, add)
   for name, method in pairs(methods) do
      Stream[name] = function(self, ...) return add(self, method(self, ...)) end
   end
end

--- ms between the batches that a stream has.
local function interval_of(node) return node.every or node.job.options.batch end

--- What comes after a window runs when the window has given its results, and not in other batches.
--- Streams that are combined must have the same batches.
function M.inherit(node)
   local all = node.inputs or { node.input }
   for _, input in ipairs(all) do
      if interval_of(input) ~= interval_of(all[1]) then
         options.fail("%s: the streams have different batches, every %s and every %s; give their "
            .. "windows the same slide", step_names.of(node),
            units.format_duration(interval_of(all[1])),
            units.format_duration(interval_of(input)))
      end
   end
   node.every = node.every or all[1].every
end

return M
