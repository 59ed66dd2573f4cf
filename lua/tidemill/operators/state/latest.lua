--- The head of the loops after join_latest. A group has the two sides of a pair as its cells
--- (engine/operators/state/latest.h), as the groups of other joins in event time do.
local abi = require "tidemill.abi"
local newest_row = require "tidemill.operators.state.newest_row"
local stages = require "tidemill.api.stages"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local M = {}

local function no_room()
   error("the record is larger than 16 MiB, so it cannot wait. Keep fewer fields", 0)
end

--- Makes the function that reads a side: nil if it is missing, and a record as a table.
---@param linker table
---@return table made
local function make_side(linker)
   local value_of = linker.runtime.value_of
   local made = {}
   function made.side(c)
      if c.kind == 0 then return nil end
      if c.kind == abi.RECORD then return views.table_at(c.ptr, c.len) end
      local v = value_of(c)
      if v == nil then return values.null end
      return v
   end
   return made
end

local PLAIN_PAIRS = {
   write = function(w, node)
      local side = w:made("side" .. node.id, node, make_side, "side")
      w:add("local v = {left = %s(cells[g.first]), right = %s(cells[g.first + 1])}", side, side)
      w:set_time("g.start_ms")
   end,
}

--- A stage that joins in event time has a faster head, which makes a table of a side only if a
--- function needs one. A program without such a stage always makes tables.
---@return table head
local function find_pairs_head()
   for _, kind in pairs(stages.KINDS) do
      if kind.join_in_time then return kind.head() end
   end
   return PLAIN_PAIRS
end

--- A group with a single cell is a record for which the state had no room.
---@return table head
function M.head()
   local pairs_head = find_pairs_head()
   return {
      drops_key = pairs_head.drops_key,
      write = function(w, node)
         w:add("if g.count == 1 then %s() end", w:constant("no_room", no_room))
         pairs_head.write(w, node)
         if not node.shares_keys then return end
         w:add("if type(v.right) == 'string' and v.right == %s then ctl.op = %d %s() end",
            w:constant("unknown_row", newest_row.UNKNOWN), node.id,
            w:constant("refuse_unknown", newest_row.refuse_unknown))
      end,
   }
end

return M
