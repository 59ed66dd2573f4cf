--- Tells what LuaJIT made of the loops of a running job, for `tidemill stats`. It reads the loops'
--- bytecode, in which LuaJIT leaves marks; nothing is noted while they run.
local bytecode = require "tidemill.analysis.bytecode"
local fields = require "tidemill.compile.fields"
local jutil = require "jit.util"
local functions = require "tidemill.tools.lint.functions"
local segment_code = require "tidemill.tools.segment_code"

local M = {}

-- enum code_kind of script/host_code.h
local UNKNOWN, IN_C, COMPILED, IN_PIECES, INTERPRETED = 0, 1, 2, 3, 4

local function look_at(f)
   local found = jit.status() and UNKNOWN or INTERPRETED
   for _, mark in ipairs(bytecode.marks(f)) do
      if mark.at > 0 and mark.trace then
         local trace = jutil.traceinfo(mark.trace)
         if trace and trace.linktype == "root" then trace = jutil.traceinfo(trace.link) end
         if trace and trace.linktype ~= "stitch" then return COMPILED end
         found = IN_PIECES
      elseif mark.at > 0 and found == UNKNOWN then
         found = INTERPRETED
      end
   end
   return found
end

--- Return why LuaJIT does not compile a node's functions, if `tidemill lint` finds a reason.
local function find_reason(node)
   local reason = not jit.status() and "the job runs with --jit off" or nil
   local function report(_, place, text)
      reason = reason or ("%s:%d: %s"):format(place.path, place.line, text)
   end
   functions.patterns({ functions = fields.functions_of_node(node) }, report)
   return reason
end

local function kind_of(plan, segment, loop)
   local kind = loop and look_at(loop) or IN_C
   local has_no_trace = kind == UNKNOWN or kind == INTERPRETED
   local has_pieces = has_no_trace and jit.status() and segment_code.has_pieces(plan, segment)
   return has_pieces and IN_PIECES or kind
end

--- @param linked table of compile/segments.lua
---@return table kinds by operator
---@return table by operator, why it is not compiled, as far as this is known
function M.look(linked)
   local plan, kinds, why = linked.plan, {}, {}
   for i = 1, #plan.operators do kinds[i] = UNKNOWN end
   for i, segment in ipairs(plan.segments) do
      local kind = kind_of(plan, segment, linked.segments[i])
      local nodes, reason = segment_code.nodes_of(plan, segment), nil
      for _, node in ipairs(kind > COMPILED and nodes or {}) do
         reason = reason or find_reason(node)
      end
      for _, node in ipairs(nodes) do
         if kind > kinds[node.id] then kinds[node.id], why[node.id] = kind, reason end
      end
   end
   return kinds, why
end

return M
