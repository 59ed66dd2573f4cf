--- Tumbling and sliding windows that keep the values of a key one by one: list() and distinct().
--- operators/windows/methods.lua has their methods.
local abi = require "tidemill.abi"
local groups = require "tidemill.api.stages.groups"
local migration = require "tidemill.api.migration"
local panes = require "tidemill.api.stages.panes"
local values = require "tidemill.values.values"
local traced = require "tidemill.api.stages.traced"

local C = abi.C

--- Make the function that keeps a value, with the place that sorts it.
local function make_put(linker, node)
   local t, key_buffer = linker:table(linker.plan.stage_of[node]).pointer, linker.key
   local shuffle, shuffle_value = linker:shuffle_of(node), linker:value_shuffler(node)
   local write_key = values.key
   return {
      put_element = function(p, k, v, time, i)
         write_key(key_buffer, k)
         shuffle_value(C.mill_element_place(t, shuffle, p, key_buffer, time, i), v, i)
      end,
   }
end

local LIST = {
   calls = true,
   begin_list = panes.begin_window,
   write = function(w, node)
      panes.begin_window(w, node)
      w:upvalue("values_of", { kind = "runtime" })
      w:enter(node)
      w:add("local v = values_of(g, cells)")
      migration.write_list(w, node, "v")
   end,
}

--- Each value by itself: windows over batches have it again in each window.
local SINGLE = { write = groups.read_value }

return {
   lineage = traced.lineage,

   describe = function(node, plan)
      local is_list = node.elements ~= "distinct"
      return {
         has_state = true, has_table = true, bound = panes.bound(node),
         settings = panes.describe_keys({
            updates = node.window.emit == "update", is_list = is_list,
            is_single = node.elements == "single", is_filled = node.is_filled,
            follows_input = traced.follows_input(node),
            has_sides = node.has_sides, shifts_windows = node.shifts_windows,
         }, node, plan),
      }
   end,

   gather = function(w, node, t)
      panes.enter(w, node, t)
      if node.elements == "distinct" then return panes.add_to_set(w, node, t) end
      w:add("%s(p, %s, %s, %s, %s)",
         w:made(("t%d_put_element"):format(t), node, make_put, "put_element"), w.key, w.value,
         w.time or "0", w.origin)
   end,

   gives_changes = function(node) return node.window.is_endless end,

   takes_bytes = function(node)
      return node.elements ~= "distinct" and not node.fn and not node.window.is_by_batch
   end,

   head = function(node)
      return node.elements == "list" and LIST or node.elements == "single" and SINGLE
         or panes.MERGED
   end,
}
