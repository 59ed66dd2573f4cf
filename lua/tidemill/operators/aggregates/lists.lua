--- group_by_key and cogroup: all values of each key in a batch, as lists. The joins of a batch are
--- made of cogroup (operators/joins/batch_joins.lua).
local doubts = require "tidemill.api.doubts"
local editions = require "tidemill.api.editions"
local groups = require "tidemill.api.stages.groups"
local inputs = require "tidemill.api.inputs"
local options = require "tidemill.api.options"
local per_batch = require "tidemill.operators.aggregates.per_batch"
local stages = require "tidemill.api.stages"
local timing = require "tidemill.api.timing"
local window_sides = require "tidemill.operators.aggregates.window_sides"

local methods = {}

--- Results of windows are grouped by key and window, and keep their windows.
function methods.group_by_key(stream)
   local node = stream.node
   inputs.check_pairs("group_by_key", node)
   return {
      keyed = true, windowed = node.windowed, event = node.windowed and node.event,
      combines_batch = true,
      in_cluster_instead = node.windowed
         and ":tumbling(slide):list(), with the slide or size of the windows before it" or nil,
   }
end

--- @param part_of string? the operator that needs the lists, for messages
local function cogroup_node(stream, other, part_of)
   local name = part_of or "cogroup"
   local left, right = stream.node, inputs.node_of(name, stream, other)
   inputs.check_pairs(name, left)
   inputs.check_pairs(name, right)
   if (left.windowed or false) ~= (right.windowed or false) then
      options.fail("%s: one stream has results of windows, and the other has none. Use windows in "
         .. "both; map_keys changes a key and keeps the window, which map_to_pair drops%s", name,
         part_of and ". To add the other stream's last value to each result, write "
            .. "results:join_latest(other)" or "")
   end
   return {
      keyed = true, inputs = { left, right }, windowed = left.windowed,
      title = part_of, released_as = part_of and "cogroup of " .. part_of,
      is_optional = part_of ~= nil,
      event = left.windowed and inputs.unite_events { left, right }, combines_batch = true,
      in_cluster_instead = part_of and (':%s(other, { within = "10s" })'):format(part_of),
   }
end

--- Whether the windows of two nodes are to wait for each other. Refuse those that cannot match.
---@param name string
---@param left table
---@param right table
---@param spans_batches boolean?
---@param is_per_batch any whether the script has said that one batch is meant
---@return boolean
local function must_wait(name, left, right, spans_batches, is_per_batch)
   if left.changes or right.changes then return false end
   if timing.may_share_windows(left, right)
      and (is_per_batch or timing.close_together(left, right)) then
      return false
   end
   local obstacle = window_sides.find_obstacle(left, right)
   if not obstacle then
      return spans_batches or timing.is_told(left) or editions.follows("windows_wait")
   end
   if spans_batches then options.fail("%s: %s", name, obstacle) end
   editions.refuse("different_windows", ("%s: %s"):format(name, obstacle))
   return false
end

local COGROUP_WAY = 'For a period, write :union(other):tumbling("1m"):list()'
local UNION_WAY = "a:union(b):by_window():list()"
local JOIN_WAY = "To join the last values of each key, put :latest() after both streams; to join "
   .. 'by event time, add { within = "10m" }'

--- The lists of two streams, for each key in a window or a batch.
---@param stream table
---@param other table
---@param join tidemill.Join? that needs them
---@return table stream
local function cogroup(stream, other, join)
   local name, spans_batches = join and join.name or "cogroup", join and join.spans_batches
   local node = cogroup_node(stream, other, join and name)
   if not spans_batches then node.batch_scope = per_batch.of_both(stream, other) end
   if not node.windowed then
      per_batch.check(name, stream, join and JOIN_WAY or COGROUP_WAY, other)
   elseif must_wait(name, stream.node, other.node, spans_batches, node.batch_scope) then
      return window_sides.cogroup(name, stream, other)
   end
   return stages.add(stream, "lists", "cogroup", function() return node end)
end

---@param own table<string, function> the room's methods
local function install(own)
   function own.cogroup(stream, other, given)
      if given ~= nil then
         options.fail("cogroup: has no options; join(stream, {within = ...}) joins in time")
      end
      local sides = cogroup(stream, other)
      local is_per_batch = sides.node.combines_batch and sides.node.batch_scope ~= "asked"
      local loss = is_per_batch and window_sides.find_loss(stream.node, other.node, UNION_WAY)
      if loss then doubts.at_start(sides.node, "cogroup: " .. loss) end
      return window_sides.watch_keys("cogroup", stream.node, other.node, sides)
   end
end

local LIST = {
   write = function(w, node)
      groups.read_window(w, node)
      w:add("local v = %s(g, cells)", w:upvalue("values_of", { kind = "runtime" }))
   end,
}

local TWO_LISTS = {
   write = function(w, node)
      groups.read_window(w, node)
      w:add("local v = %s(g, cells)", w:upvalue("sides_of", { kind = "runtime" }))
   end,
}

return {
   methods = methods,
   install = install,
   cogroup = cogroup,

   describe = function(node)
      return { settings = node.inputs and {
         has_sides = true, has_windows = node.windowed, shifts_windows = node.shifts_windows,
      } }
   end,

   gather = function(w, node, stage)
      local put = w:upvalue("shuffle" .. stage, { kind = "shuffle", stage = stage })
      local key = w.key
      if node.windowed then
         key = ("{%s, %s, %s}"):format(w.key, w.window.first, w.window.last)
      end
      w:add("%s(%s, %s, %s)", put, key, w.value, w.origin)
   end,

   takes_bytes = function(node) return not node.windowed end,

   head = function(node) return node.inputs and TWO_LISTS or LIST end,
}
