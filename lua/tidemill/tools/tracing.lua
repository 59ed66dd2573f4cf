--- Reports what LuaJIT compiled of a job: which loops, and which functions of the script kept a
--- loop from being compiled. `explain` prints the report, and tests check it.
local bytecode = require "tidemill.analysis.bytecode"
local inner_loops = require "tidemill.compile.inner_loops"
local jutil = require "jit.util"
local segment_code = require "tidemill.tools.segment_code"
local vmdef = require "jit.vmdef"
local views = require "tidemill.values.views"

local M = {}

--- What was noted since start().
local state

local function place(info)
   local source = info.source or "?"
   if source:sub(1, 1) == "@" then return ("%s:%d"):format(source:sub(2), info.currentline or 0) end
   return source:gsub("^=", "")
end

local function reason(code, detail)
   local text = vmdef.traceerr[code] or "unknown reason"
   if type(detail) == "function" then
      local info = jutil.funcinfo(detail)
      detail = info.loc or (info.ffid and vmdef.ffnames[info.ffid]) or "a function"
   end
   -- A bytecode that cannot be compiled is named by its number.
   if text:find("bytecode") and type(detail) == "number" then
      detail = vmdef.bcnames:sub(detail * 6 + 1, detail * 6 + 6):gsub("%s+$", "")
      text = text:gsub("%%d", "%%s")
   end
   return (text:format(detail))
end

local function is_segment(where) return where:find("^segment%d") ~= nil end

--- Whether a function's trace was given up because it returned into a segment's loop. That does no
--- harm: the loop gets its own traces, which contain the function's code.
local function came_back(root, where) return is_segment(where) and not is_segment(root) end

--- The analysis of functions runs once, before the first record.
local function is_analysis(where) return where:find("^tidemill%.analysis%.") ~= nil end

local function on_trace(what, trace, func, pc, other, extra)
   if what == "start" then
      local where = place(jutil.funcinfo(func, pc))
      state.starting = { place = where, root = other and state.roots[other] or where }
   elseif what == "stop" then
      local info = jutil.traceinfo(trace)
      table.insert(state.traces, { place = state.starting.place, link = info.linktype })
      state.roots[trace] = state.starting.root
   elseif what == "abort" then
      local where = place(jutil.funcinfo(func, pc))
      if came_back(state.starting.root, where) or is_analysis(where) then return end
      local key = where .. ": " .. reason(other, extra)
      state.aborts[key] = (state.aborts[key] or 0) + 1
   end
end

--- Whether LuaJIT has given up on a function, or on one of its loops.
local function is_blacklisted(f)
   for _, mark in ipairs(bytecode.marks(f)) do
      if not mark.trace then return true end
   end
   return false
end

--- Begin to note what LuaJIT does. @param plan table the plan of this Lua state
function M.start(plan)
   state = { plan = plan, traces = {}, roots = {}, aborts = {} }
   inner_loops.listen(on_trace)
end

local function count_traces(name)
   local loops, traces, stitched = 0, 0, false
   for _, trace in ipairs(state.traces) do
      if trace.place == name then
         traces = traces + 1
         if trace.link == "loop" then loops = loops + 1 end
         stitched = stitched or trace.link == "stitch"
      end
   end
   return loops, traces, stitched
end

local function segment_line(segment)
   if segment.native then return ("segment %d: runs in C"):format(segment.id) end
   local loops, traces, stitched = count_traces("segment" .. segment.id)
   if traces == 0 and segment_code.has_pieces(state.plan, segment) then
      return ("segment %d: compiled in pieces, within the script's functions"):format(segment.id)
   end
   local text = traces == 0 and "not compiled (too few records, or it cannot be)"
      or loops == 0 and "compiled in pieces, no whole loop"
      or "compiled"
   if stitched then text = text .. ", with calls that LuaJIT cannot compile" end
   return ("segment %d: %s (%d traces)"):format(segment.id, text, traces)
end

local function has_function_by_key(plan)
   for _, stage in ipairs(plan.stages or {}) do
      if stage.node.fn or stage.node.other_fns then return true end
   end
   return false
end

--- Add the fields that are parsed with the input. A view that is read after a shuffle finds its
--- fields in its text.
local function add_fields(lines)
   local count = #lines
   for i, source in ipairs(state.plan.sources or {}) do
      local names = views.fields_read(i)
      if #names > 0 then
         lines[#lines + 1] = ("%s reads the fields %s"):format(
            state.plan.operators[source.node.id].label, table.concat(names, ", "))
      end
   end
   if #lines > count and has_function_by_key(state.plan) then
      lines[#lines + 1] = "fields that are read only in a stage, or after it, are not listed"
   end
end

--- Reasons that do no harm: LuaJIT began at an outer loop, or at a function that became hot before
--- its loop, and gave up because another trace will do better.
local HARMLESS = {
   "leaving loop in root trace", "inner loop in root trace", "down-recursion",
   "return to lower frame",
}

local function is_harmless(abort)
   for _, text in ipairs(HARMLESS) do
      if abort:find(text, 1, true) then return true end
   end
   return false
end

--- The report: a line for each segment, the fields that are read, and what could not be compiled.
function M.report()
   inner_loops.listen(nil)
   local lines = {}
   for _, segment in ipairs(state.plan.segments) do lines[#lines + 1] = segment_line(segment) end
   add_fields(lines)
   local aborts = {}
   for key, count in pairs(state.aborts) do
      if not is_harmless(key) then
         aborts[#aborts + 1] = ("gave up at %s, %d times"):format(key, count)
      end
   end
   -- After harmless reasons, a function is compiled within the loops that call it.
   for _, operator in ipairs(#aborts > 0 and state.plan.operators or {}) do
      local f = operator.node.fn
      if f and is_blacklisted(f) then
         lines[#lines + 1] = ("%s runs interpreted"):format(operator.label)
      end
   end
   table.sort(aborts)
   for _, line in ipairs(aborts) do lines[#lines + 1] = line end
   return table.concat(lines, "\n") .. "\n"
end

return M
