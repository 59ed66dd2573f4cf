--- join_latest and drop_duplicates. They run in the stage of map_with_state, whose timers free
--- their state when the watermark has passed it. C does their work (latest.h and duplicates.h
--- of engine/operators/state). Other joins in event time are in the room operators/joins.
local caller = require "tidemill.api.caller"
local collections = require "tidemill.values.collections"
local doubts = require "tidemill.api.doubts"
local duplicates = require "tidemill.operators.state.duplicates"
local editions = require "tidemill.api.editions"
local field_names = require "tidemill.api.field_names"
local inputs = require "tidemill.api.inputs"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local step_names = require "tidemill.api.step_names"
local table_versions = require "tidemill.operators.state.table_versions"
local time_order = require "tidemill.operators.state.time_order"
local units = require "tidemill.api.units"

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

--- Whether a node has the versions of windows that have emit = "update", and nothing drops one.
--- Those of a window have one time, so only the last counts.
---@param node table with changing rows
---@return boolean?
local function has_last_versions(node)
   return node.windowed and node.changes.for_ms == 0 and node.changes.is_plain
end

---@param rows table the node of changing rows that the join gets as events
---@param step table? that makes these events
local function doubt_versions(rows, step)
   local obstacle = table_versions.find_obstacle(rows)
   local text = obstacle and table_versions.explain(obstacle)
      or ("join_latest: %s at %s gives one version of a row for each batch, so an event may miss "
         .. "the version of its time. Leave it out, and join the table itself")
         :format(assert(step).kind, assert(step).line)
   doubts.at_start({ job = rows.job, line = caller.line() }, text)
   editions.refuse("latest_of_batches", text)
end

--- updates() and changes() have one version of a row for each batch.
---@param right table
local function check_versions(right)
   for _, node in ipairs((inputs.up_to(right))) do
      local is_updates = node.kind == "updates" and node.input.changes
      if node.kind == "changes" or is_updates and not has_last_versions(node.input) then
         doubt_versions(node.input, node)
      end
   end
end

---@param left table
local function check_events(left)
   local changes = left.changes
   if changes and not (changes.is_released and not changes.is_corrected and left.event) then
      options.fail("join_latest: needs events on its left, and %s gives rows that change. Join the "
         .. "events that these rows are made of, and make the rows of the pairs", changes.from)
   elseif not left.event then
      inputs.refuse_untimed("join_latest", left,
         "both streams need event_time(), before their first shuffle")
   end
end

--- Whether the right side is a table. The first edition takes the versions of a window that has
--- emit = "update" as events.
---@param right table
---@return boolean
local function is_table(right)
   local changes, obstacle = right.changes, table_versions.find_obstacle(right)
   if not obstacle then return changes ~= nil end
   if not changes.is_released or changes.is_corrected or not right.event then
      options.fail("%s", table_versions.explain(obstacle))
   elseif not has_last_versions(right) then
      doubt_versions(right)
   end
   return false
end

function M.METHODS.join_latest(stream, other)
   local right, of_table = inputs.node_of("join_latest", stream, other), {}
   inputs.check_pairs("join_latest", stream.node)
   inputs.check_pairs("join_latest", right)
   check_events(stream.node)
   check_versions(right)
   if is_table(right) then other, of_table = table_versions.add(stream.node, right) end
   local node = M.node("join_latest", stream, other)
   for name, value in pairs(of_table) do node[name] = value end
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

local WHICH_LATE = "drop_duplicates: say which records late_records() is to list. "
   .. 'take_late = "0s" rejects and lists all that are behind the watermark, repeats too; '
   .. "take_late = %q drops the repeats among them, and passes the others on"
local UNCHECKED = "%s: late_records() has listed a record that is more than %s behind the "
   .. "watermark. Such a record is not checked, so it may repeat one that has counted or was "
   .. "listed. Its row has operator = %q. To check older records, or to accept this limit, give "
   .. "drop_duplicates the option take_late"

--- A late record may repeat one that has counted. If a window lists its late records, the stage
--- can drop the repeats and pass the others on. Otherwise only the script knows what is late.
---@param node table of drop_duplicates, without the option take_late
local function review_late_records(node)
   if not node.late_readers then return end
   if not collections.having(node.windows_after, "late_readers")[1] then
      local text = WHICH_LATE:format(units.format_duration(node.within))
      doubts.at_start(node, text)
      editions.refuse("late_repeats", text, node)
   elseif editions.follows("late_repeats", node) then
      node.takes_late = math.max(node.takes_late, node.within)
      node.doubt_if_listed = UNCHECKED:format(step_names.label(node),
         units.format_duration(node.takes_late), node.name or step_names.of(node))
   end
end

--- Let the steps after drop_duplicates decide how late a record may be.
---@param node table
---@param has_default boolean? it refuses late records, and the script has not said which
local function follow_windows(node, has_default)
   node.windows_after = {}
   node.review = has_default and node.within and review_late_records or nil
   --- A later stage calls this to get records up to `ms` behind the watermark. With nil it asks for
   --- all, and gets those for which repeats are still known.
   function node.wait_for(ms, stage)
      if not has_default then return end
      node.takes_late = math.max(node.takes_late or 0, ms or node.within or 0)
      table.insert(node.windows_after, stage)
   end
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
   follow_windows(node, node.refuses_late and not checked.take_late)
   return node, before
end

return M
