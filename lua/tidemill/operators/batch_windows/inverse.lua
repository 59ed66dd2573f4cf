--- reduce_by_window and reduce_by_key_and_window with an inverse function: the value of a key in a
--- window is made from its value in the window before. Workers fold the records of a batch as for
--- reduce_by_key.
local abi = require "tidemill.abi"
local conditions = require "tidemill.api.conditions"
local groups = require "tidemill.api.stages.groups"
local numbers = require "tidemill.values.numbers"
local tables = require "tidemill.operators.aggregates.tables"
local traced = require "tidemill.api.stages.traced"

local function add(a, b) return a + b end

local sum = abi.ffi.new("struct mill_cell")

--- A worker's sum that is more than a Lua number.
local function sum_of(cell)
   abi.C.mill_sum_result_of_cell(cell, sum)
   return (numbers.of_cell(sum))
end

--- Make the function that gives a key's new value, or nil if the key has none any more.
local function make(linker, node)
   local rt, f, inverse, filter = linker.runtime, node.fn or add, node.inverse, node.filter
   filter = filter and conditions.checked(filter, true, conditions.place(node, "filter"))
   local state_of, set_state = rt.state_of, rt.set_state
   local value_of = node.combine == "sum" and sum_of or rt.value_of

   local function fold(cells, first, count)
      local c = cells[first]
      local v = c.kind == 1 and c.num or value_of(c)
      for p = first + 1, first + count - 1 do
         c = cells[p]
         v = f(v, c.kind == 1 and c.num or value_of(c))
         if v == nil then groups.bad_result() end
      end
      return v
   end

   return {
      next_value = function(g, cells, k)
         local v, came = state_of(g), g.count - g.left
         if v ~= nil and g.left > 0 then
            v = inverse(v, fold(cells, g.first, g.left))
            if v == nil then groups.bad_result() end
         end
         if came > 0 then
            local new = fold(cells, g.first + g.left, came)
            if v == nil then v = new else v = f(v, new) end
            if v == nil then groups.bad_result() end
         end
         if v ~= nil and filter and not filter(k, v) then v = nil end
         set_state(g, v)
         g.end_ms = 1 -- nothing has failed
         return v
      end,
   }
end

local HEAD = {
   calls = true,
   write = function(w, node)
      w:enter(node)
      w:add("local v = %s(g, cells, %s)", w:made("next_value", node, make, "next_value"),
         node.keyed and "k" or "nil")
      groups.drop_if(w, "v == nil")
      w:unmark("v")
   end,
}

return {
   describe = function(node)
      return {
         has_state = true, has_table = true, bound = { ms = node.covers + node.every },
         settings = { size_ms = node.covers, memory_ms = node.covers + node.every },
         -- The store keeps this text: it must not change.
         detail = ("%d ms every %d ms"):format(node.covers, node.every),
      }
   end,
   lineage = traced.lineage,
   gather = tables.gather,
   head = function() return HEAD end,
}
