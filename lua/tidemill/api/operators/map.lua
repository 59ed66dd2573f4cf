--- map, map_to_pair, key_by, map_keys and map_values: a function turns each record into one other.
local editions = require "tidemill.api.editions"
local field_names = require "tidemill.api.field_names"
local results = require "tidemill.api.results"

local M = {}

M.map = {
   gives = "records",
   method = function(stream, f)
      return { fn = field_names.check("map", f, { of_pairs = stream.node.keyed }) }
   end,
   write = function(w, node)
      w:set_record(w:call(node, w:arguments(node.fn), "r"))
      w.word = nil -- the record is not the word itself any more
   end,
}

--- The prompt reads a job's open windows from a file. The function `bounds_of` of such a node finds
--- the window in a row's value.
---@param w table
---@param node table
local function restore_window(w, node)
   local first, last, time = w:fresh("ws"), w:fresh("we"), w:fresh("time")
   w:add("local %s, %s = %s(%s) local %s = %s - 1", first, last,
      w:constant("bounds_of" .. node.id, node.bounds_of), w.value, time, last)
   w.window, w.time = { first = first, last = last }, time
end

M.map_values = {
   takes = "pairs",
   gives = "same",
   method = function(_, f) return { fn = field_names.check("map_values", f) } end,
   write = function(w, node)
      if node.bounds_of then restore_window(w, node) end
      if not node.nulls_from then
         w.value = w:call(node, w:value_arguments(node.fn), "v")
         return
      end
      local v = w:fresh("v") -- a null withdraws a result, and stays null
      w:enter(node)
      w:add("local %s if %s ~= nil then", v, w.value)
      w:add("%s = %s end", v, w:call(node, w:value_arguments(node.fn), "v"))
      w.value = v
   end,
}

--- A pair gets another key, and keeps its value and its window.
M.map_keys = {
   takes = "pairs",
   gives = "same",
   moves = true,
   method = function(_, f)
      return { fn = field_names.check("map_keys", f, { of_pairs = true, is_key = true }) }
   end,
   write = function(w, node)
      local k, extra = w:fresh("k"), w:fresh("x")
      w:enter(node)
      w:add("local %s, %s = %s(%s)", k, extra, w:function_of(node), w:arguments(node.fn))
      w:constant("bad_key", results.bad_key)
      w:add("if %s == nil or %s ~= nil then bad_key(%s) end", k, extra, k)
      w:unmark(k)
      w.key = k
   end,
}

M.map_to_pair = {
   gives = "pairs",
   write = function(w, node)
      w:enter(node)
      local k, v, extra = w:fresh("k"), w:fresh("v"), w:fresh("x")
      w:add("local %s, %s, %s = %s(%s)", k, v, extra, w:function_of(node), w:arguments(node.fn))
      w:constant("bad_pair", results.bad_pair)
      w:add("if %s == nil or %s == nil or %s ~= nil then bad_pair(%s, %s, %s) end", k, v, extra, k,
         v, extra)
      w:unmark(k)
      w:unmark(v)
      w:set_pair(k, v)
   end,
}

--- The record becomes the value of the key that the function returns. On pairs, v2 has map_keys
--- under this name.
M.key_by = {
   gives = "pairs",
   method = function(stream, f)
      local how = { of_pairs = stream.node.keyed, is_key = true }
      local fn = field_names.check("key_by", f, how)
      if not (how.of_pairs and editions.follows("key_by_on_pairs")) then return { fn = fn } end
      local moved = stream:map_keys(fn)
      moved.node.title = "key_by"
      return nil, moved
   end,
   write = function(w, node)
      local value = w.value
      if w.keyed then
         w:upvalue("null", { kind = "runtime" }) -- nil would make the list shorter
         value = ("{%s, %s == nil and null or %s}"):format(w.key, value, value)
      end
      w:enter(node)
      local k, v, extra = w:fresh("k"), w:fresh("v"), w:fresh("x")
      w:add("local %s, %s = %s(%s)", k, extra, w:function_of(node), w:arguments(node.fn))
      w:constant("bad_key", results.bad_key)
      w:add("if %s == nil or %s ~= nil then bad_key(%s) end", k, extra, k)
      w:unmark(k)
      w:add("local %s = %s", v, value)
      w.own_view = value == w.own_view and v or nil
      w:set_pair(k, v)
   end,
}

return M
