--- cogroup of the results of windows that may close in different batches, such as those of two
--- sources. The earlier results wait in a window that has the watermarks of both sides:
---
---     left  ─ mark ─┐
---                   union ─ by_window():list() ─ split ─► {left = {...}, right = {...}}
---     right ─ mark ─┘
local doubts = require "tidemill.api.doubts"
local editions = require "tidemill.api.editions"
local inputs = require "tidemill.api.inputs"
local null = require("tidemill.values.marks").null
local stages = require "tidemill.api.stages"
local timing = require "tidemill.api.timing"

local M = {}

---@param side "left"|"right"
---@return fun(v: any): table
local function marker(side)
   return function(v)
      if v == nil then v = null end
      return { side, v }
   end
end

---@param marked table[]
---@return table sides
local function split(marked)
   local sides = { left = {}, right = {} }
   for i = 1, #marked do
      local list = sides[marked[i][1]]
      list[#list + 1] = marked[i][2]
   end
   return sides
end

--- Why the windows of two nodes cannot wait for each other, with what to write; nil if they can.
---@param left table
---@param right table
---@return string?
function M.find_obstacle(left, right)
   local both = timing.window_of { inputs = { left, right } }
   if both and both.kind ~= "session" and timing.window_of(left).pane == both.pane then
      return nil
   end
   return "the streams do not have the same windows, so their rows would not match. Give both the "
      .. "same tumbling() or sliding(); or on both sides, put the period in the key with "
      .. "map_to_pair, and join with the option within"
end

---@param left table
---@param right table
---@return boolean whether both have windows of a known size, and the sizes differ
local function have_different_sizes(left, right)
   local function size_of(node)
      local window = node.windowed and timing.window_of(node)
      return window and window.kind ~= "session" and not window.is_regrouped and window.size
   end
   local a, b = size_of(left), size_of(right)
   return a and b and a ~= b or false
end

--- Why results of windows miss each other if they do not wait; nil if they do not.
---@param left table
---@param right table
---@param way string what to write, so that they wait
---@return string?
function M.find_loss(left, right, way)
   if have_different_sizes(left, right) then
      return "the streams have windows of different sizes, so no rows will match. Give them the "
         .. "same windows; or on both sides, put the longer period in the key with map_to_pair, "
         .. "and join with the option within"
   end
   local events = left.windowed and inputs.unite_events { left, right }
   if not events or #events == math.min(#left.event, #right.event) then return nil end
   return "rows will be lost: the streams have separate event_time calls, so a window may close in "
      .. "a different batch on each side, and only values of the same batch are joined; write "
      .. way
end

local SHIFTED = "%s: no rows will match: one key is shifted to another period, but rows keep their "
   .. "window, and match only in the same one. To put an earlier result beside each result, write "
   .. ':with_previous("1w") after the aggregate. For two different streams, make the key '
   .. "with map_to_pair(function(k, v, w) return KEY, v end), which drops the window; then join, "
   .. "with :latest() after results that are final"

--- Have the planner check the keys of a join of windows (compile/shifted_keys.lua).
---@param name string of the method
---@param left table
---@param right table
---@param joined table the stream of its results
---@return table joined
function M.watch_keys(name, left, right, joined)
   if not (left.windowed and right.windowed) then return joined end
   local stage = assert(inputs.nearest_stage(joined.node))
   local function report()
      doubts.at_start(stage, SHIFTED:format(name))
      editions.refuse("different_windows", SHIFTED:format(name), stage)
   end
   stage.window_sides = { left, right, report = report }
   return joined
end

---@param name string of the method that the script has called
---@param stream table
---@param other table
---@return table stream
function M.cogroup(name, stream, other)
   return stages.compose(name, stream.job, function()
      local marked = stream:map_values(marker "left"):union(other:map_values(marker "right"))
      local lists = marked:by_window():list()
      lists.node.has_sides = true
      return lists:map_values(split)
   end)
end

return M
