--- Passes on to each new node what is known of the time of its records:
---
---     event          the event_time() nodes that gave the records their time; nil without a time
---     row_time       in its place after running(), whose rows had no time in 0.3.0. Operators that
---                    work without a time go on so; loops have it only if `carries_time` is set
---     windowed       whether the records are results of windows, and still have their window
---     may_be_filled  whether the option fill may have made some of the records
---     last_stage     the nearest stage before the node
---
--- A stage's results have no time, unless the stage sets these fields itself.
local inputs = require "tidemill.api.inputs"

local M = {}

--- A union's records have a time if all its streams have one, and likewise a window.
---@param node table
local function unite(node)
   local windowed = true
   for _, input in ipairs(node.inputs) do
      node.last_stage = node.last_stage or inputs.nearest_stage(input)
      windowed = windowed and input.windowed or nil
      node.may_be_filled = node.may_be_filled or input.may_be_filled
   end
   node.event, node.windowed = inputs.unite_events(node.inputs), windowed
end

---@param node table
---@param operator table? of api/operators.lua; nil for a stage or an output
function M.inherit(node, operator)
   if not operator then return end
   if node.inputs then return unite(node) end
   local input = node.input
   node.event = node.event or input.event
   if operator.gives == "same" then
      node.windowed, node.may_be_filled = input.windowed, input.may_be_filled
   end
   node.last_stage = inputs.nearest_stage(input)
end

--- What two windows with the same bounds have in common. Those that group the results of sliding
--- windows are tumbling ones with a `shown_size`.
---@param window table
---@return string
local function shape_of(window)
   return ("%s %d %s %s"):format(window.kind == "session", window.shown_size or window.size,
      window.zone, window.unit)
end

--- The windows of a node's results; nil if they are not known, or differ.
---@param node table
---@return table? window
function M.window_of(node)
   if node.window or node.gets_batches then return node.window end
   local found
   for _, input in ipairs(node.inputs or { node.input }) do
      local own = input.windowed and M.window_of(input)
      if input.windowed and (not own or found and shape_of(found) ~= shape_of(own)) then
         return nil
      end
      found = own or found
   end
   return found
end

---@param node table
---@return boolean whether it gives the results of sessions
function M.has_sessions(node)
   local window = node.windowed and M.window_of(node)
   return window and window.kind == "session" or false
end

--- Collect what tells the windows of a node's results apart. Sessions go by their records.
---@param node table
---@param shapes table<string, true>
---@return table<string, true>? shapes nil if a window is not known
local function shapes_of(node, shapes)
   local window = node.window
   if window then
      local records = node.input
      while records.kind == "map_values" do records = records.input end
      shapes[shape_of(window) .. (window.kind == "session" and tostring(records) or "")] = true
      return shapes
   end
   if node.gets_batches then return nil end
   for _, input in ipairs(node.inputs or { node.input }) do
      if input.windowed and not shapes_of(input, shapes) then return nil end
   end
   return next(shapes) and shapes
end

--- Whether results of two nodes may have a window with the same bounds.
---@param a table
---@param b table
---@return boolean
function M.may_share_windows(a, b)
   local own, others = shapes_of(a, {}), shapes_of(b, {})
   for shape in pairs(own and others or {}) do
      if own[shape] then return true end
   end
   return not (own and others)
end

--- The step that has dropped the window of results, and kept their time.
---@param node table
---@return table? step nil if the records of the node are no such results
function M.find_window_loss(node)
   if node.windowed or node.stage or not node.input then return nil end
   return node.input.windowed and node or M.find_window_loss(node.input)
end

--- The longest max_delay of some event times.
---@param events table[]? nodes of event_time
---@return number ms
function M.max_delay_of(events)
   local ms = 0
   for _, event in ipairs(events or {}) do ms = math.max(ms, event.options.max_delay) end
   return ms
end

--- How far a node's watermark is behind that of its event_time. Outer joins delay it for what
--- follows them. Sessions wait 1 ms: a record at the watermark is on time, and touches a session
--- that ends there.
---@param node table
---@return number ms
function M.behind_of(node)
   local most, before = 0, node.inputs or { node.input }
   for _, input in ipairs((node.event or node.carries_time) and before or {}) do
      most = math.max(most, (input.holds or 0) + M.behind_of(input))
   end
   return most + (node.merges_windows and 1 or 0)
end

--- Whether another job moves a node's event time. Then the results of one window, which that job
--- has closed, may come in several batches.
---@param node table
---@return boolean
function M.is_told(node)
   for _, event in ipairs(node.event or {}) do
      if event.is_told then return true end
   end
   return false
end

--- Whether the same window closes in the same batch for two nodes.
---@param a table
---@param b table
---@return boolean
function M.close_together(a, b)
   local events = inputs.unite_events { a, b }
   return events ~= nil and #events == #a.event and #events == #b.event
      and M.behind_of(a) + (a.holds or 0) == M.behind_of(b) + (b.holds or 0)
      and not rawget(a.job, "cluster") and not M.is_told(a)
end

--- Whether all results of a window come in one batch, also after a union.
---@param node table
---@return boolean
function M.comes_at_once(node)
   if node.stage or node.is_told then return not node.is_told end
   local before = node.inputs or { node.input }
   for i, input in ipairs(before) do
      if i > 1 and not M.close_together(before[1], input) then return false end
      if not M.comes_at_once(input) then return false end
   end
   return true
end

return M
