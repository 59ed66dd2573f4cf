--- The methods of all joins. They choose how two streams are matched: by event time (stage.lua), by
--- their current rows (operators/changes/join.lua), or within a window or a batch
--- (batch_joins.lua). Each way gives {left =, right =}, which rows.lua turns into the left row.
local batch_joins = require "tidemill.operators.joins.batch_joins"
local changing_join = require "tidemill.operators.changes.join"
local editions = require "tidemill.api.editions"
local inference = require "tidemill.operators.changes.inference"
local inputs = require "tidemill.api.inputs"
local nulls = require "tidemill.operators.joins.nulls"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local rows = require "tidemill.operators.joins.rows"
local stage = require "tidemill.operators.joins.stage"
local stages = require "tidemill.api.stages"
local window_sides = require "tidemill.operators.aggregates.window_sides"

local M = {}

local OPTIONS = rooms.options("Stream", "join")

---@class tidemill.Join
---@field name string of the method that the script has called
---@field kind string "join", or one of the outer joins
---@field keeps boolean[] whether the left and the right rows come without a partner
---@field in_time table? the checked options of a join by event time
---@field spans_batches boolean? it is never per batch, in any edition

---@param join tidemill.Join
---@param left table
---@param right table
---@return boolean
local function reads_rows(join, left, right)
   if not (left.changes or right.changes) then return false end
   return join.spans_batches
      or not (inference.passes_for_events(left) and inference.passes_for_events(right))
      or editions.follows("running_joins")
end

---@param join tidemill.Join
---@param stream table
---@param other table
---@return table stream of {left =, right =}
local function add_join(join, stream, other)
   local left, right = stream.node, other.node
   if join.in_time then
      return stages.add(stream, "joins", join.kind, stage.join_in_time, other, join.in_time,
         join.name, unpack(join.keeps))
   end
   local function of_rows()
      return changing_join.node(join.name, left, right, join.keeps, join.spans_batches)
   end
   local matches = reads_rows(join, left, right)
      and stages.add(stream, "changing_join", join.kind, of_rows)
      or batch_joins.add(join, stream, other)
   return window_sides.watch_keys(join.name, left, right, matches)
end

--- Like add_join, and a row with a null key has it again.
---@param join tidemill.Join
---@param stream table
---@param other table
---@return table stream
local function match(join, stream, other)
   local matches, left = add_join(join, stream, other), stream.node
   local has_marks = left.mark and not left.wraps or other.node.mark
   return has_marks and nulls.restore(matches, join.name) or matches
end

--- Refuse events that are to be matched with results of windows.
---@param name string
---@param left table
---@param right table
local function check_periods(name, left, right)
   if right.windowed and not (left.windowed or left.changes) then
      changing_join.refuse_all_windows(name, right, true)
   end
end

--- Each left row keeps its key, and gets its match as a field.
---@param join tidemill.Join
---@param stream table
---@param other table
---@param checked table the options
---@return table stream
local function join_rows(join, stream, other, checked)
   local left, right = stream.node, other.node
   if not join.in_time then check_periods(join.name, left, right) end
   if not checked.as or checked.as == "" then
      options.fail('%s: name the field that gets the match, for example with as = "other". Then '
         .. "read row.other; a left value without fields becomes row.value", join.name)
   elseif not (join.in_time or right.changes or left.windowed and right.windowed) then
      options.fail("%s: the other stream has events, so a match may arrive at any time. To join "
         .. "with the last event of each key, put :latest() after that stream; to join events that "
         .. 'are close in event time, add within = "10m"', join.name)
   end
   join.spans_batches = true
   return stages.compose(join.name, stream.job, function()
      local matches = match(join, rows.regroup(join, stream, checked.on, right),
         rows.allow_nulls(join, other, 2))
      return rows.restore(matches, left, right, checked)
   end)
end

for name, keeps in pairs {
   join = { false, false }, left_outer_join = { true, false },
   right_outer_join = { false, true }, full_outer_join = { true, true },
} do
   local function method(stream, other, given)
      local join = { name = name, kind = name, keeps = keeps }
      local checked = options.check(name, OPTIONS, given)
      local gives_rows = checked.on ~= nil or checked.as ~= nil
      if checked.on == nil then inputs.check_pairs(name, stream.node) end
      inputs.check_pairs(name, inputs.node_of(name, stream, other))
      join.in_time = (checked.within or checked.until_time or given and not gives_rows) and checked
      if gives_rows and checked.until_time and checked.on then
         options.fail("%s: until_time does not go with on; put key_by before the join", name)
      end
      if gives_rows then return nil, join_rows(join, stream, other, checked) end
      return nil, match(join, rows.allow_nulls(join, stream, 1), rows.allow_nulls(join, other, 2))
   end
   M[name] = { gives = "same", role = "flat", write = batch_joins.write, method = method }
end

---@return true
local function is_there() return true end

---@param sides table
---@return boolean
local function has_no_match(_, sides) return sides.right == nil end

--- Drop the values of a stream. A key that expires is then withdrawn, so rows come and go with it.
---@param stream table
---@return table keys
local function marks_of(stream)
   local keys = stream:map_values(is_there)
   local changes = keys.node.changes
   if changes then changes.expire_in, changes.undone_by = nil, nil end
   return keys
end

---@param name string
---@param left table
---@param other table a stream of results of windows
---@return table windows
local function windows_of(name, left, other)
   local obstacle = window_sides.find_obstacle(left, other.node)
   if obstacle then options.fail("%s: %s", name, obstacle) end
   return other:by_window()
end

--- One row for each key of a stream, or for each key and window.
---@param name string
---@param left table the node whose rows are chosen
---@param other table
---@return table stream
---@return table? counts the stream of the state that this needs
local function keys_of(name, left, other)
   local right = other.node
   local by_window = left.windowed and right.windowed
   check_periods(name, left, right)
   if not (left.changes or right.changes or by_window) then
      options.fail("%s: both streams have events, so the result would depend on which arrives "
         .. "first. To look at the keys that have arrived so far, put :latest() after the other "
         .. 'stream; to wait for a match, use a join with { within = "10m" }', name)
   end
   local is_unique = right.changes and not right.changes.shares_keys
      and (by_window or not right.windowed)
   if is_unique then return marks_of(other) end
   local counts = (by_window and windows_of(name, left, other) or other:running()):count()
   counts.node.state_title = name .. ".keys"
   return marks_of(counts), counts
end

---@param name string of a where_in
---@return string name of the state that counts its keys; at most 64 characters
local function name_of_keys(name) return name:sub(-59) .. ".keys" end

--- Give streams where_in and where_not_in.
---@param methods table<string, function>
function M.install(methods)
   for name, is_negated in pairs { where_in = false, where_not_in = true } do
      local join = { name = name, kind = is_negated and "left_outer_join" or "join",
         keeps = { is_negated, false }, spans_batches = true }
      methods[name] = function(stream, other, on)
         if type(on) == "table" and on[1] == nil then
            on = options.check(name, { on = OPTIONS.on }, on).on
         end
         if on == nil then inputs.check_pairs(name, stream.node) end
         inputs.check_pairs(name, inputs.node_of(name, stream, other))
         local keys, counts
         local chosen = stages.compose(name, stream.job, function()
            keys, counts = keys_of(name, stream.node, rows.allow_nulls(join, other, 2))
            local matches = match(join, rows.regroup(join, stream, on, other.node), keys)
            if is_negated then matches = matches:filter(has_no_match) end
            return rows.restore(matches, stream.node, keys.node, { on = on })
         end)
         chosen.node.gives_for.name_parts = counts and function(own, was)
            counts:named(name_of_keys(own), { was = was and name_of_keys(was) })
         end
         return chosen
      end
   end
end

return M
