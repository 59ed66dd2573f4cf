--- Has LuaJIT record a loop again if it met `return` in the turn that it recorded.
---
--- Such a trace is no loop, and goes back to the interpreter without an exit. So no side trace
--- leads from it to the next record, and the loop over the records stays interpreted. For a
--- function that searches a short list, this would happen in every second or third run.
---
--- It also has a long loop recorded again without the loop optimization. That doubles the trace,
--- which may then have more values than LuaJIT can spill, and would never be compiled.
---
--- And it cuts short the repeats of a side trace that has unrolled a loop over records, which was
--- not compiled yet. LuaJIT tries that four times in a row, each for up to 15 records.
local jutil = require "jit.util"

local jit = jit

local M = {}

local TRIES_MAX = 16 -- of a function; some loops hardly ever go round twice
local UNROLL_LIMIT, SPILL_OVERFLOW = 10, 30 -- in traceerr of jit.vmdef

local tries = setmetatable({}, { __mode = "k" })
local is_long = setmetatable({}, { __mode = "k" }) -- by prototype
local recorded = nil -- the prototype, not the closure, whose loop is being recorded
local side = false ---@type string|false the exit from which a trace is being recorded
local futile = nil -- the exit whose trace has unrolled a loop over records
local listener = nil

---@param trace integer that has just been compiled
---@param proto any of the function with the loop at which it starts
---@return boolean whether it was dropped
local function drops(trace, proto)
   local returns = jutil.traceinfo(trace).linktype == "return"
   if not returns or tries[proto] == TRIES_MAX then return false end
   tries[proto] = (tries[proto] or 0) + 1
   jit.flush(trace)
   return true
end

--- Keep the loop optimization off while a long loop is recorded.
---@param ended any the prototype that was recorded until now, or nil
---@param reason any why that was given up
local function follow_long_loops(ended, reason)
   if is_long[recorded] ~= is_long[ended] then
      jit.opt.start(is_long[recorded] and "-loop" or "+loop")
   end
   if ended and reason == SPILL_OVERFLOW then is_long[ended] = true end
end

---@param f function
---@return boolean
local function is_segment(f) return (jutil.funcinfo(f).source or ""):find("^=segment%d") ~= nil end

---@param event string
---@param f any the function in which the trace starts or ends
---@param parent any as for on_trace
---@param exit any of the parent, at a start
local function follow_side_traces(event, f, parent, exit)
   local ended = side
   if ended == futile then jit.opt.start "loopunroll=15" end
   side = event == "start" and parent and parent .. "/" .. exit or false
   if side == futile then jit.opt.start "loopunroll=1" end
   if event == "abort" then
      if ended and parent == UNROLL_LIMIT and is_segment(f) then futile = ended end
   elseif event ~= "start" then
      futile = nil -- the loop may have a trace now
   end
end

---@param event string
---@param trace integer
---@param f function?
---@param pc integer? where the trace starts; 0 at the beginning of a function
---@param parent integer? of a side trace; the reason of an abort
local function on_trace(event, trace, f, pc, parent, ...)
   local of_loop = recorded
   recorded = event == "start" and pc > 0 and not parent and jutil.funcinfo(f).proto or nil
   follow_long_loops(of_loop, event == "abort" and parent)
   follow_side_traces(event, f, parent, ...)
   if event == "stop" and of_loop and drops(trace, of_loop) then return end
   if listener then listener(event, trace, f, pc, parent, ...) end
end

--- Watch the traces of this Lua state from now on.
function M.watch() jit.attach(on_trace, "trace") end

--- Pass the events on, since LuaJIT calls only one function.
---@param f function? as for jit.attach; nil: to nobody
function M.listen(f)
   listener = f
   M.watch()
end

return M
