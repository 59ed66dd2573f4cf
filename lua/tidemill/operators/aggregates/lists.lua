--- group_by_key and cogroup: all values of each key in a batch, as lists. The joins of a batch are
--- made of cogroup (operators/joins/batch_joins.lua).
local groups = require "tidemill.api.stages.groups"
local inputs = require "tidemill.api.inputs"
local options = require "tidemill.api.options"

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
local function cogroup(stream, other, part_of)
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
      keyed = true, inputs = { left, right }, windowed = left.windowed, part_of = part_of,
      event = left.windowed and inputs.unite_events { left, right }, combines_batch = true,
      in_cluster_instead = part_of and (':%s(other, { within = "10s" })'):format(part_of),
   }
end

function methods.cogroup(stream, other, given)
   if given ~= nil then
      options.fail("cogroup: has no options; join(stream, {within = ...}) joins in time")
   end
   return cogroup(stream, other)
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
   cogroup = cogroup,

   describe = function() return {} end,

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
