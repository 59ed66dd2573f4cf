--- cogroup of the results of windows that may close in different batches, such as those of two
--- sources. The earlier results wait in a window that has the watermarks of both sides:
---
---     left  ─ mark ─┐
---                   union ─ by_window():list() ─ split ─► {left = {...}, right = {...}}
---     right ─ mark ─┘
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

---@param name string of the method that the script has called
---@param stream table
---@param other table
---@return table stream
function M.cogroup(name, stream, other)
   return stages.compose(name, stream.job, function()
      local marked = stream:map_values(marker "left"):union(other:map_values(marker "right"))
      return marked:by_window():list():map_values(split)
   end)
end

return M
