--- The functions of the script that a segment calls, and the marks that LuaJIT has left in them.
local bytecode = require "tidemill.analysis.bytecode"
local fields = require "tidemill.compile.fields"

local M = {}

--- The nodes whose work a segment does: its operators, the stage before them, and where it ends.
function M.nodes_of(plan, segment)
   local nodes = {}
   if segment.input.kind == "groups" then nodes[1] = plan.stages[segment.input.from].node end
   for _, operator in ipairs(segment.operators) do nodes[#nodes + 1] = operator.node end
   local t = segment.terminal
   local last = t.kind == "stage" and plan.stages[t.to] or t.kind == "output" and plan.outputs[t.to]
   if last then nodes[#nodes + 1] = last.node end
   return nodes
end

local function has_trace(f)
   for _, mark in ipairs(bytecode.marks(f)) do
      if mark.trace then return true end
   end
   return false
end

--- Whether functions of the script that a segment calls have traces of their own. LuaJIT begins
--- with their inner loops, and may never get to the segment's.
function M.has_pieces(plan, segment)
   for _, node in ipairs(M.nodes_of(plan, segment)) do
      for _, f in ipairs(fields.functions_of_node(node)) do
         if has_trace(f) then return true end
      end
   end
   return false
end

return M
