--- Joins of a batch or a window: each pair of a left and a right value of a key. cogroup has
--- collected the values; the loop goes through their pairs, without a list of them.
local inference = require "tidemill.operators.changes.inference"
local lists = require "tidemill.operators.aggregates.lists"
local stages = require "tidemill.api.stages"
local window_sides = require "tidemill.operators.aggregates.window_sides"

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

function M.write(w, node)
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
   else
      local loss = window_sides.find_loss(left, right, ("a:latest():%s(b:latest())"):format(name))
      if loss then inference.note(left.job, "%s: %s", name, loss) end
   end
end

---@param join tidemill.Join
---@param stream table
---@param other table
---@return table stream
function M.add(join, stream, other)
   local sides = lists.cogroup(stream, other, join)
   if sides.node.combines_batch and sides.node.batch_scope ~= "asked" then
      note_batches(join.name, stream.node, other.node)
   end
   return stages.add_node(sides, {
      kind = join.kind, keyed = true, keeps_left = join.keeps[1], keeps_right = join.keeps[2],
      gives_for = sides.node.gives_for, pairs_sides = true,
   })
end

return M
