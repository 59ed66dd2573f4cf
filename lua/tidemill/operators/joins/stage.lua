--- Joins in event time: a:join(b, {within =}) and the outer ones. C keeps the records and finds
--- the pairs (engine/operators/joins/joins.c). The loop before the stage computes until when each
--- record can match.
local abi = require "tidemill.abi"
local field_names = require "tidemill.api.field_names"
local inputs = require "tidemill.api.inputs"
local joined = require "tidemill.values.joined"
local options = require "tidemill.api.options"
local pair_order = require "tidemill.operators.joins.pair_order"
local panes = require "tidemill.api.stages.panes"
local records = require "tidemill.values.records"
local sides = require "tidemill.operators.joins.sides"
local summary = require "tidemill.analysis.summary"
local timed_joins = require "tidemill.operators.state.timed_joins"
local traced = require "tidemill.api.stages.traced"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"
local within_option = require "tidemill.operators.joins.within"

local C = abi.C
local type, error = type, error
local NUMBER, RECORD = abi.NUMBER, abi.RECORD

--- How long a record without a match may wait before it is emitted.
local function longest_wait(lives, keeps_left, keeps_right)
   return math.max(keeps_left and lives[1] or 0, keeps_right and lives[2] or 0, 0)
end

--- A join with {within =}. The operators join, left_outer_join and so on call this.
local function join_in_time(stream, other, checked, name, keeps_left, keeps_right)
   local lives = within_option.check(name, checked.within)
   local within = lives and math.max(lives[1], lives[2])
   if within and checked.until_time then
      options.fail('%s: until_time needs within = "forever"', name)
   elseif not within and (keeps_left or keeps_right) then
      options.fail("%s: within must be finite, because a record without a match is emitted when it "
         .. "ends", name)
   elseif not within and not checked.until_time then
      options.fail('%s: within = "forever" needs until_time = function(left) that returns the time '
         .. "up to which the left record is kept", name)
   end
   local node = timed_joins.node(name, stream, other)
   node.keyed, node.within, node.lives, node.pairs_in_time = true, within, lives, true
   node.fn = field_names.check_optional(name, checked.until_time)
   node.keeps_left, node.keeps_right = keeps_left, keeps_right
   node.joins_sides, node.drops_unmatched = true, not (keeps_left or keeps_right)
   node.holds = longest_wait(lives, keeps_left, keeps_right)
   node.place_after = ">emitted" -- stores know the operators after a join by such a place
   return node
end

--- Makes the function that gives a record to the stage.
local function make_put(linker, node)
   local s, key_buffer, value = linker:shuffle_of(node), linker.key, linker.value
   local write_key, pack, copy = values.key, values.pack, records.copy
   local made, parsed_of = {}, views.parser(linker:parsed_fields(node))
   function made.put(k, v, time, until_ms, origin)
      local record = views.is_view(v) and parsed_of(v, true)
      write_key(key_buffer, k)
      C.mill_join_begin(value, time, until_ms)
      local rc
      if record then
         rc = C.mill_shuffle_wrapped(s, key_buffer, value, record, origin)
      else
         -- A record of which a field cannot be read makes an error here, as it does in copy().
         pack(value, copy(v))
         rc = C.mill_shuffle_packed(s, key_buffer, value, origin)
      end
      if rc ~= 0 then error("the record is larger than 16 MiB", 0) end
   end
   return made
end

local function check_until(ends)
   if type(ends) ~= "number" or ends ~= ends then error("until_time returned no time", 0) end
end

--- Makes the functions that read a side of a pair. `side` gives a record as a table. `record` gives
--- a cheaper stand-in (values/joined.lua), for functions that cannot see the difference.
local function make_side(linker)
   local value_of, null = linker.runtime.value_of, values.null
   local function maker(record_of)
      return function(c)
         local kind = c.kind
         if kind == NUMBER then return c.num end
         if kind == 0 then return nil end
         if kind == RECORD then return record_of(c.ptr, c.len) end
         local v = value_of(c)
         if v == nil then return null end
         return v
      end
   end
   return { side = maker(views.table_at), record = maker(joined.of) }
end

local function write_side(w, node, use, place)
   local field = use and "record" or "side"
   return ("%s(cells[%s])"):format(w:made(field .. node.id, node, make_side, field), place)
end

--- Whether the first operator drops the key, and its function never looks at it.
local function drops_key(after)
   local first, second = after.operators[1] or {}, after.operators[2] or {}
   local node = first.node
   if node and node.kind == "join_nulls" then node = second.node end
   return node and (node.kind == "map" or node.kind == "map_to_pair")
      and summary.to_optimize(node):argument(1).use == "none"
end

local HEAD = {
   drops_key = drops_key,
   write = function(w, node)
      local uses = sides.after(w.after)
      local left, right = "g.first", "g.first + 1"
      if node.is_mirrored then left, right = right, left end
      w:add("local v = {left = %s, right = %s}", write_side(w, node, uses.left, left),
         write_side(w, node, uses.right, right))
      w:set_time("g.start_ms")
   end,
}

return {
   join_in_time = join_in_time,
   gives_changes = true,
   lineage = function(t, node, left, right)
      t:rule("within of each side", within_option.show(node.lives))
      return traced.of_join(t, node, left, right)
   end,

   describe = function(node)
      local readers = pair_order.readers(node)
      return {
         has_state = true,
         bound = { ms = node.within, option = "within", advice = "give within a duration" },
         settings = {
            within_ms = node.within or 0, is_by_time = not node.within,
            left_less_ms = within_option.less(node.lives, 1),
            right_less_ms = within_option.less(node.lives, 2),
            keeps_left = node.keeps_left, keeps_right = node.keeps_right,
            is_last = not next(readers) or nil, feeds_arrival = readers.arrival and true,
            feeds_time = readers.time and true,
            follows_join = inputs.find(node, "pairs_in_time")[2] and true,
            memory_ms = node.within and node.within + 1,
            is_symmetric = node.within and not node.keeps_left == not node.keeps_right or nil,
         },
      }
   end,

   gather = function(w, node, stage, input)
      panes.refuse_late(w, node, ("%s < %s.needed_ms"):format(w.time, w:table(stage, "pointer")))
      local until_ms = ("%s + %d"):format(w.time, (node.lives and node.lives[input + 1] or 0) + 1)
      if input == 0 and not node.within then
         w:constant("check_until", check_until)
         w:add("local ends = %s(%s) check_until(ends)", w:function_of(node), w.value)
         until_ms = "ends + 1"
      end
      w:add("%s(%s, %s, %s, %s, %s)", w:made("join" .. node.id, node, make_put, "put"), w.key,
         w.value, w.time, until_ms, w.origin)
   end,

   takes_bytes = function() return "keys" end,
   head = function() return HEAD end,
}
