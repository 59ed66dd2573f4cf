--- with_previous: each result of a window gets its key's result for an earlier window
--- (engine/operators/trailing/previous.c).
local changes = require "tidemill.operators.changes.changes"
local distances = require "tidemill.operators.trailing.distances"
local inference = require "tidemill.operators.changes.inference"
local inputs = require "tidemill.api.inputs"
local operators = require "tidemill.api.operators"
local options = require "tidemill.api.options"
local records = require "tidemill.values.records"
local rooms = require "tidemill.api.rooms"
local rows = require "tidemill.operators.changes.rows"
local step_names = require "tidemill.api.step_names"
local target_keys = require "tidemill.api.outputs.target_keys"
local timing = require "tidemill.api.timing"
local units = require "tidemill.api.units"
local values = require "tidemill.values.values"
local window_zones = require "tidemill.api.window_zones"

local has_fields, null, with = target_keys.has_fields, values.null, records.with
local label_of = step_names.label

local M = {}

local EARLIER, OWN = "\0", "\1"
local OPTIONS = rooms.options("Stream", "with_previous")
local REGROUP = "Put with_previous before it, or one result for each key and window after it, "
   .. "as in :by_window():sum():with_previous()"
local TAKEN = "the value has a field %q already; give the earlier result another name: "
   .. '{ as = "earlier" }'

local function fail(format, ...) options.fail("with_previous: " .. format, ...) end

--- The windows of a node's results, if each has an earlier one.
---@param input table
---@return table window
local function check_windows(input)
   local window = input.windowed and timing.window_of(input)
   inputs.refuse_lost_window("with_previous", timing.find_window_loss(input))
   if not input.windowed then
      fail("needs the results of tumbling() or sliding() with their windows, and %s gives none; "
         .. "a key's previous record is :over { rows = 2 }:previous()", label_of(input))
   elseif not window then
      fail("%s has different windows; put with_previous before it", label_of(input))
   elseif window.zone and (input.job.nodes[window_zones.of(input).id] or {}).is_told then
      fail("cannot follow windows of the calendar that another job has made; put it into that job")
   elseif window.kind == "session" then
      fail("sessions start at any time, so no session is a fixed distance from another. For a "
         .. "key's previous session, write :map_values(|v, _, w| -> { value = v, start_ms = "
         .. 'w.start_ms }):over { rows = 2 }:previous("value")%s',
         input.changes and ", and remove correct_for" or "")
   end
   return assert(window)
end

--- Whether a step of the script may give several results the same key and window.
---@param node table
---@return boolean
local function may_share_keys(node)
   local operator = operators.of(node)
   if not operator or node.stands_for or node.title or node.pairs_sides then return false end
   return operator.role ~= nil or node.kind == "map_keys"
end

---@param node table
local function refuse_shared_keys(node)
   fail("after %s, several results may have the same key and window. %s", label_of(node), REGROUP)
end

--- The inputs that decide whether a node's results share keys. For a join, these are its sides.
---@param node table
---@return table[]
local function steps_before(node)
   if node.pairs_sides then return inputs.of(node.input) end
   return node.window and {} or inputs.of(node)
end

--- Refuse the steps since the window after which the earlier result would be ambiguous, or might
--- arrive after the later one.
---@param node table
local function check_way(node)
   if may_share_keys(node) then refuse_shared_keys(node) end
   local leaves_instance = node.asks_server or node.fn and (operators.of(node) or {}).moves
   if leaves_instance and not node.changes and rawget(node.job, "cluster") then
      fail("in a cluster, %s may let a key's results overtake each other. %s", label_of(node),
         REGROUP)
   end
   for _, input in ipairs(steps_before(node)) do
      if input.windowed then check_way(input) end
   end
end

---@param input table
---@param window table
local function check_keys(input, window)
   check_way(input)
   if input.changes and input.changes.shares_keys then
      refuse_shared_keys(input)
   elseif type(window.place) == "function" and not window_zones.of(input).has_key then
      fail("each key has its own zone, and the keys have changed since the window. Put "
         .. "with_previous before map_keys")
   end
end

--- Refuse to overwrite the field of an earlier call, unless a function has made new values since.
---@param node table
---@param as string
local function check_field(node, as)
   while node.distance or (operators.of(node) or {}).keeps do
      if node.as == as then
         fail('%s has set the field %q already; give this one another, such as { as = "earlier" }',
            label_of(node), as)
      end
      node = node.input
   end
end

--- How the rows change: as those of the input, which also change the rows that look back at them.
---@param before table the input's changes
---@return table changes
local function changes_after(before)
   return { for_ms = before.for_ms, never_go = before.never_go and not before.dropped_by or nil }
end

---@param stream table
---@param ago any
---@param given table?
---@return table node
local function with_previous(stream, ago, given)
   if type(ago) == "table" and given == nil then ago, given = nil, ago end
   local input = stream.node
   local as, window = options.check("with_previous", OPTIONS, given).as, check_windows(input)
   check_keys(input, window)
   check_field(input, as)
   inference.need_withdrawals(input)
   local node = {
      keyed = true, windowed = true, event = inference.time_of(input), reads_changes = true,
      may_be_filled = input.may_be_filled, only_frees = true, as = as, computes = { as },
      distance = distances.check(ago, window), changes = input.changes
         and changes_after(input.changes),
      longest_ms = units.PERIODS[window.unit] or window.shown_size or window.size,
   }
   -- Above 0, only records expire a window. The end of --once must leave those that are to come.
   rows.expire_windows(node, math.max(input.changes and input.changes.for_ms or 0, 1))
   return node
end

M.methods = { with_previous = with_previous }

---@param node table
---@return table
function M.describe(node)
   local slack_ms = node.distance.has_calendar and 2 * units.PERIODS.day or 0
   return {
      has_state = true, detail = node.distance.text,
      bound = { follows = node, ms = node.distance.ms + slack_ms },
      settings = {
         is_producer = node.changes ~= nil, expires = node.expires, outlives_rows = node.expires,
         memory_ms = node.expires and math.ceil(node.distance.ms) + node.longest_ms + slack_ms,
      },
   }
end

---@param w table the writer of a loop
---@param node table
---@param tag string
---@param first string code for the bounds of the group's window, like `last`
---@param last string
local function write_row(w, node, tag, first, last)
   local own = w.window
   w.window = { first = first, last = last }
   rows.write(w, node, { key = w.key, id = rows.ID, in_window = true, tag = tag })
   w.window = own
end

---@param w table
---@param node table
function M.gather(w, node)
   local first, last, ms = w.window.first, w.window.last, node.distance.ms
   write_row(w, node, OWN, first, last)
   if not node.distance.has_calendar then
      return write_row(w, node, EARLIER, ("%s + %d"):format(first, ms),
         ("%s + %d"):format(last, ms))
   end
   w:add("local bounds = %s(%s, %s, %s)", w:made("later" .. node.id, node, distances.make, "later"),
      w.key, first, last)
   for i = 1, 3, 2 do
      w:add("if bounds[%d] then", i)
      write_row(w, node, EARLIER, ("bounds[%d]"):format(i), ("bounds[%d]"):format(i + 1))
      w:add("end")
   end
end

--- As in a join with `as`, a value without fields becomes the field `value`.
---@param as string
---@return fun(own: any, earlier: any): table
local function make_beside(as)
   return function(own, earlier)
      if type(earlier) == "nil" then earlier = null end
      if not has_fields(own) then return with({ value = own }, { [as] = earlier }) end
      if own[as] ~= nil then error(TAKEN:format(as), 0) end
      return with(own, { [as] = earlier })
   end
end

local HEAD = {
   write = function(w, node)
      rows.read_time(w, node)
      w:enter(node)
      w:add("local v = %s(%s, %s)", w:constant("beside" .. node.id, make_beside(node.as)),
         changes.read_side(w, node, 0), changes.read_side(w, node, 1))
   end,
}

---@return table head
function M.head() return HEAD end

---@param t table compile/lineage.lua
---@param node table
---@param row table
---@return table row
function M.lineage(t, node, row)
   local terms = t.terms
   t:keeps_key(row)
   t:keeps("time", row.window)
   t:keeps_value(row.value)
   local earlier = t.result("previous", row.value, terms.constant(node.distance.text))
   return t.with(row, { value = terms.table({ [node.as] = earlier }, row.value) })
end

M.gives_changes = true

return M
