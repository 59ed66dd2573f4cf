--- Finds whether a count stays within the positions of a scratch list that a write has filled. It
--- follows values into helpers and out of them. In doubt, a count does not.
local accesses = require "tidemill.tools.lint.accesses"
local bytecode = require "tidemill.analysis.bytecode"
local flow = require "tidemill.analysis.flow"
local library = require "tidemill.analysis.library"

local M = {}

local DEPTH_MAX = 8 -- steps of a computation that are followed

---@class tidemill.Step a marked instruction in a call
---@field lists tidemill.Accesses
---@field frame tidemill.Frame
---@field ins table

--- Whether no round of a loop skips a write, or breaks.
---@param list table[]
---@param head table
---@param write table
---@return boolean
function M.is_in_each_round(list, head, write)
   local last = list[head.op == "FORI" and head.goal - 1 or head.at + 1]
   local skips = accesses.reached(list, last.goal, function(ins)
      return not (ins.write and ins.slot == write.slot or ins.callee == error)
   end)[last.at]
   local breaks = accesses.reached(list, last.goal, function(ins) return ins ~= last end)
   return not (skips or breaks[last.at + 1])
end

--- The one helper that an instruction calls, with its own arguments.
---@param ins table
---@return tidemill.Frame?
local function helper_of(ins)
   local is_direct = ins.op:find("^CALL") and (not ins.callee or library.is_of_script(ins.callee))
   return is_direct and #ins.helpers == 1 and ins.helpers[1] or nil
end

--- Where a parameter is passed, or a result is returned.
---@param from tidemill.Step
---@param register integer that it has written
---@return {frame: tidemill.Frame, ins: table, register: integer?}[]
local function passes_of(from, register)
   local ins, caller, passes = from.ins, from.frame.caller, {}
   local call = ins.op == "PARAM" and caller and from.lists[caller.frame][caller.ins.at]
   if caller and call and helper_of(call) then
      return { { frame = caller.frame, ins = call, register = call.reads[ins.a + 2] } }
   end
   local helper = helper_of(ins)
   for _, exit in ipairs(from.lists[helper] or {}) do
      local result = exit.op:find("^RET") and exit.reads[register - ins.a + 1]
      passes[#passes + 1] = bytecode.returns(exit)
         and { frame = helper, ins = exit, register = result } or nil
   end
   return passes
end

--- What may have made the value that an instruction finds in a register.
---@param at tidemill.Step
---@param register integer
---@return tidemill.Step[]
local function sources_of(at, register)
   local found, seen, lists = {}, {}, at.lists
   local reads = { { frame = at.frame, ins = at.ins, register = register } }
   for _, read in ipairs(reads) do
      local list, origins, written = lists[read.frame], { read.ins }, read.ins.a
      if read.register then
         origins = flow.origins(list, read.ins, read.register)
         written = select(2, flow.origin(list, read.ins, read.register))
      end
      for _, ins in ipairs(origins) do
         local from = { lists = lists, frame = read.frame, ins = ins, register = written }
         local passes = seen[ins] and {} or passes_of(from, written)
         found[#found + 1] = not (seen[ins] or passes[1]) and from or nil
         table.move(passes, 1, #passes, #reads + 1, reads)
         seen[ins] = true
      end
   end
   return found
end

local OF_ONE = { LEN = true, TGETS = true }

--- A name that only equal values share, such as that of `#e.tags + 1` in two places.
---@param sources table[]
---@param depth integer
---@return string
local function name_of(sources, depth)
   local from, names = sources[1], {}
   local op = #sources == 1 and depth < DEPTH_MAX and from.ins.op or ""
   if OF_ONE[op] or op:find("VN$") then
      return name_of(sources_of(from, from.ins.reads[1]), depth + 1) .. " " .. op
         .. (from.ins.constant or from.ins.literal or "")
   end
   if op:find("^[UG]GET") and from.ins.slot then return from.ins.slot end
   if op == "KSHORT" then return tostring(from.ins.d) end
   for i, source in ipairs(sources) do names[i] = ("%p:%d"):format(source.ins, source.register) end
   table.sort(names)
   return table.concat(names, "|")
end

--- The register that tells how high a numeric loop counts.
---@param head tidemill.Step
---@return integer
local function top_of(head)
   local step = sources_of(head, head.ins.a + 2)[1]
   local falls = step and step.ins.op == "KSHORT" and step.ins.d >= 0x8000
   return head.ins.a + (falls and 0 or 1)
end

--- The name of the count of a loop by numbers or by ipairs.
---@param head tidemill.Step
---@return string?
local function count_of(head)
   if head.ins.op == "FORI" then return name_of(sources_of(head, top_of(head)), 0) end
   local call = head.ins.op == "ITERC" and sources_of(head, head.ins.a - 3)[1]
   if not (call and library.effect_of(call.ins.callee).counts_up) then return nil end
   return name_of(sources_of(call, call.ins.reads[2]), 1) .. " LEN"
end

local COUNTS = { KSHORT = true, ADDVN = true, FORI = true, ITERC = true }

--- Whether a value is a counter that goes with a write: it moves in the write's loop, if any.
---@param sources tidemill.Step[]
---@param write tidemill.Step
---@return boolean
local function counts_writes(sources, write)
   local list, at, moves = write.lists[write.frame], write.ins.at, false
   local later = flow.reached(list, at + 1)
   for _, from in ipairs(sources) do
      if not COUNTS[from.ins.op] then return false end
      moves = moves or from.frame == write.frame
         and (not later[at] or later[from.ins.at] and flow.reached(list, from.ins.at)[at])
   end
   return #sources > 1 and moves == true
end

--- The registers of which a value is at most the least.
---@param from tidemill.Step
---@return integer[]
local function bounds_of(from)
   local ins = from.ins
   if ins.op == "FORI" then return { top_of(from) } end
   if ins.op == "SUBVN" and ins.literal >= 0 then return { ins.b } end
   return library.effect_of(ins.callee).gives_least and { unpack(ins.reads, 2) } or {}
end

--- Whether a frame only stands for the definition of a closure that has frames for its calls too.
---@param step tidemill.Step
---@return boolean
local function is_definition(step)
   local own = step.frame
   for frame in pairs(own.caller and own.caller.ins.op == "FNEW" and step.lists or {}) do
      if frame ~= own and frame.callee == own.callee then return true end
   end
   return false
end

--- Whether a register of a reader is at most the last position that a write has filled.
---@param reader tidemill.Step
---@param register integer
---@param write tidemill.Step
---@return boolean
function M.is_within(reader, register, write)
   if is_definition(reader) or is_definition(write) then return true end
   local list = write.lists[write.frame]
   local head = write.ins.op == "TSETV" and sources_of(write, write.ins.c)[1]
   local filled = head and head.frame == write.frame and count_of(head)
   if head and filled and not M.is_in_each_round(list, head.ins, write.ins) then filled = nil end
   local function is_within(sources, depth)
      if name_of(sources, 0) == filled or counts_writes(sources, write) then return true end
      if #sources ~= 1 or depth == DEPTH_MAX then return false end
      for _, bound in ipairs(bounds_of(sources[1])) do
         if is_within(sources_of(sources[1], bound), depth + 1) then return true end
      end
      return false
   end
   return is_within(sources_of(reader, register), 0)
end

return M
