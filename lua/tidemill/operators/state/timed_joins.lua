--- join_latest and drop_duplicates. They run in the stage of map_with_state, whose timers free
--- their state when the watermark has passed it. C does their work (latest.h and duplicates.h
--- of engine/operators/state). Other joins in event time are in the room operators/joins.
local duplicates = require "tidemill.operators.state.duplicates"
local editions = require "tidemill.api.editions"
local field_names = require "tidemill.api.field_names"
local inputs = require "tidemill.api.inputs"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local step_names = require "tidemill.api.step_names"
local time_order = require "tidemill.operators.state.time_order"

local M = {}

local DUPLICATES = rooms.options("Stream", "drop_duplicates")

--- The node of a join of two streams of pairs with event time.
function M.node(name, stream, other)
   local left, right = stream.node, inputs.node_of(name, stream, other)
   for _, node in ipairs { left, right } do
      inputs.check_pairs(name, node)
      if not node.event then
         inputs.refuse_untimed(name, node,
            "both streams need event_time(), before their first shuffle")
      end
      inputs.keep_times(node)
   end
   return {
      inputs = { left, right }, event = inputs.unite_events { left, right }, has_timers = true,
      refuses_late = true, ends_with_input = true, version = 1,
   }
end

M.METHODS = {}

function M.METHODS.join_latest(stream, other)
   local node = M.node("join_latest", stream, other)
   node.keyed, node.joins_latest = true, true
   node.place_after = ">emitted" -- stores know the operators after a join by such a place
   return node
end

--- Whether a record that came during downtime is taken to have come when the job stopped.
---@param input table
---@param within number?
---@return true?
local function drops_missed(input, within)
   return within and not input.event and editions.follows("missed_duplicates") or nil
end

--- Records that are equal by f, each once.
function M.METHODS.drop_duplicates(stream, f, given)
   inputs.check_records("drop_duplicates", stream.node)
   if field_names.is_options(f) then
      options.fail("drop_duplicates: needs a function, a field's name or a list of names before "
         .. "its options; to compare whole records, write drop_duplicates(nil, { ... })")
   end
   local checked = options.check("drop_duplicates", DUPLICATES, given)
   local within = checked.within
   if checked.take_late and not (stream.node.event and (within or checked.order == "time")) then
      options.fail('drop_duplicates: take_late needs event_time(), and within or order = "time"; '
         .. "without them no record is late")
   end
   local by = f or function(v) return v end
   local before = stream:key_by(field_names.check("drop_duplicates", by,
      { is_key = true, may_be_empty = true,
         takes_nulls = type(f) == "table" and editions.follows("null_duplicates") }))
   step_names.precede(before.node, "drop_duplicates", "key_by")
   local node = {
      variant = duplicates, within = within, has_timers = within ~= nil, version = 1,
      refuses_late = within and stream.node.event and true, only_frees = true,
      takes_late = checked.take_late, keeps_time = stream.node.event ~= nil,
      drops_missed = drops_missed(stream.node, within),
   }
   time_order.add_order("drop_duplicates", node, before.node, checked.order)
   --- A window after it takes records that are `ms` behind the watermark; nil: all.
   function node.wait_for(ms)
      if node.refuses_late and not checked.take_late then
         node.takes_late = math.max(node.takes_late or 0, ms or within or 0)
      end
   end
   return node, before
end

return M
