--- Joins of a batch: each pair of a left and a right value of a key. cogroup has collected the
--- values; the loop goes through their pairs, without a list of them.
local changing_join = require "tidemill.operators.changes.join"
local inference = require "tidemill.operators.changes.inference"
local inputs = require "tidemill.api.inputs"
local lists = require "tidemill.operators.aggregates.lists"
local stage = require "tidemill.operators.joins.stage"
local stages = require "tidemill.api.stages"
local timing = require "tidemill.api.timing"

local M = {}

--- How many pairs the lists of a key give.
local function make_count(_, node)
   local keeps_left, keeps_right = node.keeps_left, node.keeps_right
   return {
      count = function(sides)
         local lefts, rights = #sides.left, #sides.right
         if lefts == 0 and keeps_right then lefts = 1 end
         if rights == 0 and keeps_left then rights = 1 end
         return lefts * rights
      end,
   }
end

local function write(w, node)
   w:enter(node)
   w:upvalue("saved", { kind = "saved" })
   w:add("saved[%d] = %s m%d = %s(%s)", w.depth + 1, w.value, w.depth,
      w:made(("join%d_count"):format(node.id), node, make_count, "count"), w.value)
   w:add("cnt[%d].elements = cnt[%d].elements + m%d", node.id, node.id, w.depth)
   local sides, v = w:fresh("sides"), w:fresh("v")
   w:open_list(node, sides, true)
   w:add("local %s = #%s.right if %s == 0 then %s = 1 end", v, sides, v, v)
   w:add("local l, r = (j - j %% %s) / %s + 1, j %% %s + 1", v, v, v)
   w:add("%s = {left = %s.left[l], right = %s.right[r]}", v, sides, sides)
   w.value = v
end

---@param left table
---@param right table
---@return boolean whether both have windows of a known size, and the sizes differ
local function have_different_sizes(left, right)
   local function size_of(node)
      local window = node.windowed and timing.window_of(node)
      return window and window.kind ~= "session" and not window.is_regrouped and window.size
   end
   local a, b = size_of(left), size_of(right)
   return a and b and a ~= b or false
end

--- Warn where a join of each batch is probably meant to be one of all data.
---@param name string
---@param left table
---@param right table
local function note_batches(name, left, right)
   local changes = left.changes or right.changes
   local text = "%s: only values of the same batch are joined"
   if changes then
      inference.note(left.job, text .. ", and %s gives only the rows that have changed in it; to "
         .. "join the current rows, write :latest() straight after it, or else updates()", name,
         changes.from)
   elseif left.event and right.event and not left.windowed then
      inference.note(left.job, text .. '; to join by event time, add { within = "10m" }, or write '
         .. ":latest() after both streams to join their current rows", name)
   elseif left.windowed and #inputs.unite_events { left, right } > math.min(#left.event,
      #right.event) then
      inference.note(left.job, "%s: rows will be lost: the streams have separate event_time calls, "
         .. "so a window may close in a different batch on each side, and only values of the same "
         .. "batch are joined; write a:latest():%s(b:latest())", name, name)
   elseif have_different_sizes(left, right) then
      inference.note(left.job, "%s: the streams have windows of different sizes, so no rows will "
         .. "match. Give them the same windows; or on both sides, put the longer period in the key "
         .. "with map_to_pair, and join with the option within", name)
   end
end

--- @param keeps_left boolean  whether a left value without a right one is given
local function join(name, keeps_left, keeps_right)
   return {
      takes = "pairs", gives = "same", role = "flat", write = write,
      method = function(stream, other, given)
         if given ~= nil then
            return nil, stages.add(stream, "joins", name, stage.join_in_time,
               other, given, name, keeps_left, keeps_right)
         end
         local left, right = stream.node, inputs.node_of(name, stream, other)
         if not (inference.passes_for_events(left) and inference.passes_for_events(right)) then
            return nil, stages.add(stream, "changing_join", name, function()
               return changing_join.node(name, left, right, { keeps_left, keeps_right })
            end)
         end
         local sides = stages.add(stream, "lists", "cogroup", lists.cogroup, other, name)
         note_batches(name, left, right)
         return { keeps_left = keeps_left, keeps_right = keeps_right }, sides
      end,
   }
end

M.join = join("join", false, false)
M.left_outer_join = join("left_outer_join", true, false)
M.right_outer_join = join("right_outer_join", false, true)
M.full_outer_join = join("full_outer_join", true, true)

return M
