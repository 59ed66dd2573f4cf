--- The event time of the row that is being written, for an output whose node has `wants_time`.
--- The loop stores it just before it calls the output's writer (compile/codegen.lua).
local ffi = require "ffi"
local inputs = require "tidemill.api.inputs"

local M = {}

M.cell = ffi.new("double[1]", 0 / 0)

--- For an output that `tells_of` time: the number of the row's record in the running chunk.
M.origin = ffi.new("uint32_t[1]")

--- Have the stages before an output pass the times on.
---@param node table the output, whose input may be a stage that the script does not see
---@param stream table the node before that stage
function M.keep(node, stream)
   node.input.row_time = node.input.row_time or stream.row_time
   inputs.keep_row_times(node.input)
end

---@param w table the writer of a loop
---@param node table its output
function M.write(w, node)
   if not node.wants_time then return end
   local time = w.time or "0 / 0"
   -- State that was stored without times has a 0 in their place.
   if node.input.changes or node.input.reads_changes then
      time = ("%s > 0 and %s or 0 / 0"):format(time, time)
   end
   w:add("%s[0] = %s", w:constant("row_time", M.cell), time)
   if node.tells_of then w:add("%s[0] = %s", w:constant("row_origin", M.origin), w.origin) end
end

---@return number? ms nil if the row has none
function M.get()
   local ms = M.cell[0]
   return ms == ms and ms or nil
end

return M
